package io.kumki.agent.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/**
 * The command line.
 *
 * @param time how long faults come
 * @param slot of the namespaces' names
 * @param home for data and logs
 * @param distribution that is run
 * @param incidentEvery every round with a multiple of this number is an incident; 0 for none
 * @param patroni the installation of Patroni that one member runs, or that a table compares with
 * @param table runs {@link FaultTable} instead
 * @param busy runs {@link BusyTable} instead
 * @param day runs {@link OrdinaryDay} instead
 * @param settings further lines of the dynamic configuration, each after a line break
 * @param freesKey whether the test frees the leader key at random
 */
record Options(
        Duration time,
        long seed,
        Mode mode,
        int slot,
        Path home,
        Path distribution,
        int incidentEvery,
        Optional<Path> patroni,
        Optional<Table> table,
        Optional<Busy> busy,
        Optional<Day> day,
        String settings,
        boolean freesKey) {

    /**
     * @param samples of each fault with Kumki
     * @param pgbouncer 1.24 or newer
     */
    record Table(int samples, List<TableFault> faults, String pgbouncer) {}

    /** What {@link BusyTable} compares. */
    enum Product {
        KUMKI,
        RELEASE,
        PATRONI
    }

    /**
     * @param samples of each fault
     * @param release the distribution of an earlier release
     * @param scale of pgbench's tables
     * @param walMegabytes written since the checkpoint when the fault comes, unless it has little
     * @param files how many relation files count as many
     * @param restores whether Kumki's second trial of {@code dies} is followed by a restore of the
     *     moment before
     * @param results the file that each trial is added to
     */
    record Busy(
            int samples,
            List<BusyFault> faults,
            List<Product> products,
            Optional<Path> release,
            int scale,
            int walMegabytes,
            int files,
            boolean restores,
            ChaosLayout layout,
            Optional<Path> results) {}

    /**
     * @param percent of the long events' full length
     * @param upgradeFrom the distribution that runs until the upgrade
     */
    record Day(int percent, List<DayEvent> events, Optional<Path> upgradeFrom) {}

    private static final List<String> KNOWN =
            List.of(
                    "--minutes",
                    "--seed",
                    "--mode",
                    "--incident-every",
                    "--patroni",
                    "--table",
                    "--busy",
                    "--wal",
                    "--scale",
                    "--files",
                    "--products",
                    "--release",
                    "--results",
                    "--restore",
                    "--faults",
                    "--pgbouncer",
                    "--members",
                    "--day",
                    "--upgrade-from",
                    "--set",
                    "--free-key",
                    "--distribution",
                    "--slot",
                    "--home");

    /**
     * @throws IllegalArgumentException with what is wrong and what is right
     */
    static Options parse(String[] args, Random chance) {
        Map<String, String> values = new HashMap<>();
        for (int i = 0; i < args.length; i += 2) {
            if (!KNOWN.contains(args[i])) {
                throw new IllegalArgumentException(
                        "unknown option \""
                                + args[i]
                                + "\"; known are "
                                + KNOWN.subList(0, KNOWN.indexOf("--slot")));
            }
            if (i + 1 == args.length) {
                throw new IllegalArgumentException("\"" + args[i] + "\" needs a value");
            }
            values.put(args[i], args[i + 1]);
        }
        String minutes = values.getOrDefault("--minutes", "10");
        if (!minutes.matches("[0-9]{1,4}(\\.[0-9]{1,3})?")) {
            throw new IllegalArgumentException(
                    "--minutes \"" + minutes + "\" is no number such as 10 or 0.5");
        }
        String seed =
                Optional.ofNullable(values.get("--seed"))
                        .orElseGet(() -> Integer.toString(chance.nextInt(1, 1_000_000)));
        if (!seed.matches("-?[0-9]{1,18}")) {
            throw new IllegalArgumentException("--seed \"" + seed + "\" is no whole number");
        }
        String every = values.getOrDefault("--incident-every", "4");
        if (!every.matches("[0-9]{1,4}")) {
            throw new IllegalArgumentException(
                    "--incident-every \"" + every + "\" isn't a number of rounds such as 4");
        }
        Optional<Path> patroni = installation(values, "--patroni", "bin/patroni");
        for (String needed : List.of("--slot", "--home", "--distribution")) {
            if (!values.containsKey(needed)) {
                throw new IllegalArgumentException(
                        needed + " is missing; use tools/test/run-chaos");
            }
        }
        return new Options(
                Duration.ofMillis((long) (Double.parseDouble(minutes) * 60_000)),
                Long.parseLong(seed),
                named("--mode", values.getOrDefault("--mode", "default"), Mode.values()),
                Integer.parseInt(values.getOrDefault("--slot", "")),
                Path.of(values.getOrDefault("--home", "")),
                installation(values, "--distribution", "bin/kumki").orElseThrow(),
                Integer.parseInt(every),
                patroni,
                Optional.of(values).filter(_ -> values.containsKey("--table")).map(Options::table),
                Optional.of(values).filter(_ -> values.containsKey("--busy")).map(Options::busy),
                Optional.of(values).filter(_ -> values.containsKey("--day")).map(Options::day),
                settings(values.getOrDefault("--set", "")),
                isYes(values, "--free-key"));
    }

    private static Optional<Path> installation(
            Map<String, String> values, String option, String program) {
        Optional<Path> directory =
                Optional.ofNullable(values.get(option)).map(text -> Path.of(text).toAbsolutePath());
        if (directory.isPresent() && !Files.isExecutable(directory.get().resolve(program))) {
            throw new IllegalArgumentException(
                    "%s \"%s\" isn't a directory with %s"
                            .formatted(option, directory.get(), program));
        }
        return directory;
    }

    private static String settings(String pairs) {
        if (!pairs.matches("(\\w+=\\w+(,\\w+=\\w+)*)?")) {
            throw new IllegalArgumentException(
                    "--set \""
                            + pairs
                            + "\" isn't a list such as fast_failover=true,failsafe_mode=false");
        }
        return pairs.replaceAll("(\\w+)=(\\w+),?", "\n$1: $2");
    }

    private static boolean isYes(Map<String, String> values, String option) {
        return choice(values, option, "no", "yes").equals("yes");
    }

    /** The first of the two is the default. */
    private static String choice(
            Map<String, String> values, String option, String usual, String other) {
        String text = values.getOrDefault(option, usual);
        if (!text.equals(usual) && !text.equals(other)) {
            throw new IllegalArgumentException(
                    "%s \"%s\" is neither %s nor %s".formatted(option, text, usual, other));
        }
        return text;
    }

    private static Day day(Map<String, String> values) {
        List<DayEvent> events = faults(values, DayEvent.values());
        Optional<Path> from = installation(values, "--upgrade-from", "bin/kumki");
        if (from.isPresent() && events.getFirst() != DayEvent.UPGRADE) {
            throw new IllegalArgumentException(
                    "with --upgrade-from, --faults must begin with upgrade");
        }
        return new Day(count(values, "--day"), events, from);
    }

    /** Those that {@code --faults} names, or else all. */
    private static <T extends Enum<T>> List<T> faults(Map<String, String> values, T[] known) {
        return chosen(values, "--faults", known);
    }

    private static <T extends Enum<T>> List<T> chosen(
            Map<String, String> values, String option, T[] known) {
        String names = values.get(option);
        return names == null
                ? List.of(known)
                : Arrays.stream(names.split(",", -1))
                        .map(name -> named(option, name, known))
                        .toList();
    }

    private static Table table(Map<String, String> values) {
        String names = values.getOrDefault("--faults", "machines");
        List<TableFault> faults =
                names.matches("machines|sites")
                        ? Arrays.stream(TableFault.values())
                                .filter(fault -> fault.hitsSite() == names.equals("sites"))
                                .toList()
                        : faults(values, TableFault.values());
        return new Table(
                count(values, "--table"), faults, values.getOrDefault("--pgbouncer", "pgbouncer"));
    }

    private static Busy busy(Map<String, String> values) {
        List<Product> installed =
                Arrays.stream(Product.values())
                        .filter(one ->
                                one == Product.KUMKI
                                        || values.containsKey(
                                                "--" + one.name().toLowerCase(Locale.ROOT)))
                        .toList();
        return new Busy(
                count(values, "--busy"),
                faults(values, BusyFault.values()),
                chosen(values, "--products", installed.toArray(Product[]::new)),
                installation(values, "--release", "bin/kumki"),
                size(values, "--scale", 40),
                size(values, "--wal", 1_200),
                size(values, "--files", 200_000),
                isYes(values, "--restore"),
                choice(values, "--members", "3", "2").equals("2")
                        ? ChaosLayout.TWO_MEMBERS
                        : ChaosLayout.NO_SITES,
                Optional.ofNullable(values.get("--results")).map(Options::writable));
    }

    private static Path writable(String text) {
        Path file = Path.of(text).toAbsolutePath();
        if (Files.isDirectory(file) || !Files.isDirectory(file.resolveSibling("."))) {
            throw new IllegalArgumentException(
                    "--results \"" + text + "\" isn't a file in an existing directory");
        }
        return file;
    }

    private static int size(Map<String, String> values, String option, int usual) {
        String text = values.getOrDefault(option, Integer.toString(usual));
        if (!text.matches("[1-9][0-9]{0,6}")) {
            throw new IllegalArgumentException(
                    "%s \"%s\" isn't a number such as %d".formatted(option, text, usual));
        }
        return Integer.parseInt(text);
    }

    private static <T extends Enum<T>> T named(String option, String name, T[] known) {
        return Arrays.stream(known)
                .filter(one -> one.name().equalsIgnoreCase(name))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException(
                                option
                                        + " \""
                                        + name
                                        + "\" is none of "
                                        + Arrays.toString(known).toLowerCase(Locale.ROOT)));
    }

    private static int count(Map<String, String> values, String option) {
        String text = values.getOrDefault(option, "0");
        if (!text.matches("[0-9]{1,4}")) {
            throw new IllegalArgumentException(
                    option + " \"" + text + "\" isn't a number such as 10");
        }
        return Integer.parseInt(text);
    }

    /** A trial has chosen faults instead of random ones, and the default timing. */
    boolean isTrial() {
        return table.isPresent() || busy.isPresent() || day.isPresent();
    }

    /** Whether each node has volumes that can fail. */
    boolean hasVolumes() {
        return table.isPresent()
                || day.filter(one -> one.events().contains(DayEvent.SLOW_DISK)).isPresent();
    }

    /** In a trial, etcd's members share the nodes' hosts. */
    List<String> etcdHosts() {
        return isTrial() ? layout().etcdHosts : ChaosEtcd.NAMES;
    }

    /** That of the table's first fault. */
    ChaosLayout layout() {
        return table.map(one -> one.faults().getFirst().layout)
                .or(() -> busy.map(Busy::layout))
                .orElse(ChaosLayout.NO_SITES);
    }

    /** What a table calls the cluster. */
    String product() {
        if (patroni.isPresent()) {
            return "Patroni";
        }
        if (busy.flatMap(Busy::release).equals(Optional.of(distribution))) {
            return Hosts.run(distribution + "/bin/kumki", "--version")
                    .strip()
                    .replace("kumki", "Kumki");
        }
        return "Kumki"
                + (mode == Mode.DEFAULT ? "" : ", mode " + mode.name().toLowerCase(Locale.ROOT))
                + settings.replace("\n", ", ");
    }

    /** For one cluster of a table, with a home and a directory for logs of its own. */
    Options with(String name, Optional<Path> otherPatroni, List<TableFault> faults)
            throws IOException {
        return with(name, otherPatroni, faults, distribution, settings);
    }

    /** The same for a busy cluster. Release 0.7.0 has no fast failover by default. */
    Options forProduct(Product product) throws IOException {
        String name = product.name().toLowerCase(Locale.ROOT);
        return switch (product) {
            case KUMKI -> with(name, Optional.empty(), List.of());
            case PATRONI -> with(name, patroni, List.of());
            case RELEASE ->
                    with(
                            name,
                            Optional.empty(),
                            List.of(),
                            busy.flatMap(Busy::release).orElseThrow(),
                            (mode.settings + settings).contains("fast_failover")
                                    ? settings
                                    : settings + "\nfast_failover: true");
        };
    }

    private Options with(
            String name,
            Optional<Path> otherPatroni,
            List<TableFault> faults,
            Path otherDistribution,
            String otherSettings)
            throws IOException {
        Path otherHome = Files.createDirectories(home.resolve(name));
        Files.createSymbolicLink(
                otherHome.resolve("logs"), Files.createDirectories(home.resolve("logs/" + name)));
        return new Options(
                time,
                seed,
                mode,
                slot,
                otherHome,
                otherDistribution,
                incidentEvery,
                otherPatroni,
                table.map(one -> new Table(one.samples(), faults, one.pgbouncer())),
                busy,
                day,
                otherSettings,
                freesKey);
    }
}
