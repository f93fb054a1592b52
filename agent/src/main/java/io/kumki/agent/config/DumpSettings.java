package io.kumki.agent.config;

import java.nio.file.Path;
import java.time.Duration;

/**
 * The section {@code dumps}.
 *
 * @param filter a part of the databases' names; empty for all
 */
public record DumpSettings(
        Path directory, Duration interval, String filter, int keepLast, int keepDaily) {}
