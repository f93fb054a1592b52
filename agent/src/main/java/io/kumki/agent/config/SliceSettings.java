package io.kumki.agent.config;

import io.kumki.config.HostPort;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The {@code endpoint_slices} section.
 *
 * @param account holds the files {@code token}, {@code ca.crt} and {@code namespace}
 * @param primary the name of the primary's EndpointSlice
 * @param standbys the name of the standbys' EndpointSlice
 * @param etcdSelector the labels of the EndpointSlices that list etcd's pods
 */
public record SliceSettings(
        HostPort apiServer,
        Path account,
        String primary,
        Optional<String> standbys,
        Optional<String> etcdSelector) {}
