package io.kumki.restapi;

import java.util.Optional;

/** The two versions that the agent publishes. */
public final class Versions {

    /**
     * The Patroni version whose formats Kumki uses. Patroni compares it, so it must parse as 4.x.
     */
    public static final String WIRE = "4.1.4";

    /** {@link #WIRE} as one number: each part padded to two digits. */
    public static final String WIRE_NUMBER = "040104";

    /** The {@code User-Agent} of requests to other members. Patroni checks how it starts. */
    public static final String USER_AGENT = "Patroni/" + WIRE + " Kumki/" + own();

    private Versions() {}

    /** Kumki's version, from the jar's manifest; {@code dev} when run from class files. */
    public static String own() {
        return Optional.ofNullable(Versions.class.getPackage().getImplementationVersion())
                .orElse("dev");
    }
}
