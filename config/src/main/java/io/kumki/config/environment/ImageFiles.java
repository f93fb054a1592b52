package io.kumki.config.environment;

/** Files in the container image's volume that the agent and {@code kumkictl} share. */
public final class ImageFiles {

    public static final String VOLUME = "/var/lib/postgresql";

    /** Outside the data directory, which must be empty for initdb and is copied to standbys. */
    public static final String STATE = VOLUME + "/.kumki";

    /** The keys of a server without etcd. */
    public static final String STORE = STATE + "/store";

    /** The settings that the agent derived from the image's variables and the client needs too. */
    public static final String CLIENT_DEFAULTS = STATE + "/kumkictl.yml";

    /** The key of {@link #CLIENT_DEFAULTS} that names the store's file, if there is no etcd. */
    public static final String STORE_KEY = "store_file";

    private ImageFiles() {}
}
