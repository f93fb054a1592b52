package io.kumki.ctl.setup;

import io.kumki.ctl.setup.Defaults.Choice;
import io.kumki.dcs.cluster.Edition;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the defaults of a directory from Kumki 0.6 or earlier, which didn't record them. It runs
 * once, because the next {@code cluster.yml} has the result.
 */
record EarlierDirectory(Path path) {

    private static final Pattern VARIABLE =
            Pattern.compile("(?m)^((?:POOLER|DIRECT)(?:_JDBC)?_URL)='[^?']*\\?([^']*)'");

    /**
     * Applications use the present addresses and connection strings, so the result keeps them.
     *
     * @param described with the edition that {@code cluster.yml} alone suggests
     */
    Defaults defaults(Description described) {
        Map<Choice, String> found = timeLimits();
        Edition edition = described.edition();
        // 0.6.0 has rewritten the cluster.yml of 0.5.0, but kept its connection strings
        if (edition == Edition.V0_6
                && Stream.of(Choice.POOLER_URL, Choice.DIRECT_URL)
                        .map(found::get)
                        .allMatch(TimeLimits.SHORT.libpq()::equals)) {
            edition = Edition.V0_5;
        }
        if (described.clients().haproxy().isEmpty()) {
            address(5000, Choice.direct_address, found);
            address(5002, Choice.pooler_address, found);
        }
        // "kumkictl storage change" wrote this line, and put quotes where they were needed
        if (text("secrets/" + StorageOptions.FILE).contains(StorageOptions.CHANGED)) {
            found.put(Choice.storage_values, "quoted");
        }
        return new Defaults(edition).keeping(found);
    }

    /** Whether the files are there that show what applications use. */
    boolean hasClientsFiles() {
        return Stream.of("clients/haproxy.cfg", "clients/connections.env")
                .allMatch(file -> Files.exists(path.resolve(file)));
    }

    private Map<Choice, String> timeLimits() {
        Map<Choice, String> limits = new EnumMap<>(Choice.class);
        VARIABLE.matcher(text("clients/connections.env"))
                .results()
                .forEach(variable ->
                        limits.put(
                                Choice.valueOf(variable.group(1)),
                                Stream.of(variable.group(2).split("&", -1))
                                        .filter(option ->
                                                option.matches(
                                                        "(?i)\\w*(timeout|keepalive)\\w*=\\w+"))
                                        .collect(Collectors.joining("&"))));
        limits.values().removeIf(String::isEmpty);
        return limits;
    }

    private void address(int port, Choice choice, Map<Choice, String> found) {
        Pattern.compile("(?m)^\\s*bind\\s+(\\p{Graph}*):" + port + "\\b")
                .matcher(text("clients/haproxy.cfg"))
                .results()
                .findFirst()
                .map(bind -> bind.group(1).isEmpty() ? Defaults.ALL_ADDRESSES : bind.group(1))
                .ifPresent(address -> found.put(choice, address));
    }

    private String text(String file) {
        return Files.exists(path.resolve(file)) ? Disk.read(path.resolve(file)) : "";
    }
}
