package io.kumki.ha.model;

/**
 * How often in a row this standby leader was seen streaming from the remote. One observation proves
 * nothing, because PostgreSQL briefly reports "streaming" before a refusal too.
 *
 * @param lastNanos when it was seen last
 */
public record RemoteSeen(int looks, long lastNanos) {

    private static final int PROOF = 3;

    public boolean proven() {
        return looks >= PROOF;
    }
}
