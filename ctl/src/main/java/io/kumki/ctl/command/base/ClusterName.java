package io.kumki.ctl.command.base;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Parameters;

/** The optional argument that names the cluster. */
public final class ClusterName {

    @Parameters(
            arity = "0..1",
            paramLabel = "CLUSTER_NAME",
            description = "default: the configured cluster")
    private @Nullable String name;

    /** Null if the command line names no cluster. */
    public @Nullable String given() {
        return name;
    }
}
