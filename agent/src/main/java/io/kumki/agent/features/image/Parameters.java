package io.kumki.agent.features.image;

import io.kumki.agent.config.ImageSetup.Sourced;
import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.config.environment.OwnVariables;
import io.kumki.dcs.cluster.ControlledParameters;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Server parameters from files, variables and {@code -c} arguments; the later source wins. Files
 * give base values, which the dynamic configuration overrides. The others are local settings.
 */
final class Parameters {

    private static final Pattern PREFIXED = Pattern.compile("(?:POSTGRESQL|PGSQL)_(\\w+)");

    /** What Kubernetes sets in every container for a service named postgresql. */
    private static final Pattern SERVICE_LINK =
            Pattern.compile("\\w+_(SERVICE_(HOST|PORT\\w*)=.*|PORT=tcp://.*|PORT_\\d+_TCP\\w*=.*)");

    private static final List<Variable> OF_THAT_NAME =
            List.of(
                    Variable.MIN_WAL_SIZE,
                    Variable.WAL_LEVEL,
                    Variable.MAINTENANCE_WORK_MEM,
                    Variable.SHARED_PRELOAD_LIBRARIES,
                    Variable.ARCHIVE_MODE,
                    Variable.ARCHIVE_COMMAND,
                    Variable.ARCHIVE_CLEANUP_COMMAND,
                    Variable.RESTORE_COMMAND);

    private static final int HIGHEST_PORT = 65535;
    private static final String LISTEN = "postgresql.listen";

    private static final String NOT_UTF_8 = "is not UTF-8 text: save it as UTF-8";

    /** What decoding puts in place of bytes that aren't UTF-8. It does no harm in a comment. */
    private static final String UNDECODED = "\ufffd";

    private static final String BYTE_ORDER_MARK = "\ufeff";

    /** What initdb writes into {@code postgresql.conf}; another value there is the user's. */
    private static final Map<String, String> OF_INITDB =
            Map.of("shared_buffers", "128MB", "max_wal_size", "1GB");

    private final Map<String, String> inDataDirectory = new TreeMap<>();
    private final Draft draft;
    private final Container container;
    private final SortedMap<String, Sourced> base = new TreeMap<>();
    private final SortedMap<String, Sourced> ofCluster = new TreeMap<>();
    private boolean portGiven;

    Parameters(Draft draft, Container container) {
        this.draft = draft;
        this.container = container;
    }

    SortedMap<String, Sourced> base() {
        return base;
    }

    SortedMap<String, Sourced> ofCluster() {
        return ofCluster;
    }

    void apply() throws IOException {
        readDataDirectory();
        SortedMap<String, Sourced> asked = fromVariables();
        Sourced named = asked.remove("config_file");
        Path mounted =
                named == null
                        ? container.file("/etc/postgresql/postgresql.conf")
                        : Path.of(named.value());
        if (named != null || Files.exists(mounted)) {
            readFile(mounted);
        }
        readPgconfig();
        readDirectory(Variable.EXTRA_CONF_DIR, "/settings");
        draft.get(Variable.EXTRA_CONF)
                .ifPresent(given -> readLines(given.value().replace("\\n", "\n"), given.origin()));
        asked.forEach(this::set);
        if (!portGiven) {
            applyPgport();
        }
    }

    /** As in PostgreSQL, any other setting of the port wins. */
    private void applyPgport() {
        draft.number(Variable.PGPORT, 1)
                .ifPresent(port -> {
                    String listen = draft.text(LISTEN).orElse(":5432");
                    if (port > HIGHEST_PORT) {
                        draft.refuse(Variable.PGPORT, "must be at most " + HIGHEST_PORT);
                    } else if (listen.endsWith(":5432")
                            && draft.text("postgresql.connect_address")
                                    .filter(address -> !address.endsWith(":" + port))
                                    .isEmpty()) {
                        set("port", keptPort(port.toString()));
                    } else if (!listen.endsWith(":" + port)) {
                        draft.ignore(
                                "the server's port or its published address is already configured",
                                Variable.PGPORT);
                    }
                });
    }

    /** PGPORT may be meant for clients only, so it never moves an existing database. */
    private Sourced keptPort(String wanted) {
        String last =
                draft.text("postgresql.config_dir")
                        .or(() -> draft.text(Identity.DATA_DIR))
                        .map(directory ->
                                GeneratedConf.readIfPossible(Path.of(directory, "postgresql.conf"))
                                        .get("port"))
                        .orElse(wanted);
        if (last.equals(wanted)) {
            return new Sourced(wanted, "PGPORT");
        }
        draft.ignore(
                "the database keeps its port %s. To move it, set POSTGRESQL_PORT=%s"
                        .formatted(last, wanted),
                Variable.PGPORT);
        return new Sourced(last, "postgresql.conf");
    }

    private void readDataDirectory() {
        Optional<Path> data = draft.text(Identity.DATA_DIR).map(Path::of);
        draft.text("postgresql.config_dir")
                .map(Path::of)
                .or(() -> data)
                .ifPresent(directory -> {
                    Path own =
                            directory.resolve(
                                    draft.text("postgresql.custom_conf")
                                            .orElse("postgresql.base.conf"));
                    inDataDirectory.putAll(
                            GeneratedConf.readIfPossible(
                                    Files.exists(own)
                                            ? own
                                            : directory.resolve("postgresql.conf")));
                });
        OF_INITDB.forEach(inDataDirectory::remove);
    }

    /** If the directory has a mistake, an existing database starts without any of it. */
    private void readPgconfig() throws IOException {
        String usual = "/usr/local/pgsql/config";
        Draft attempt = draft.blank();
        try {
            new Parameters(attempt, container).readDirectory(Variable.PGCONFIG, usual);
        } catch (IOException e) {
            attempt.refuse("a file", "can't be read: " + e);
        }
        if (attempt.problems().isEmpty() || !Identity.hasData(draft)) {
            readDirectory(Variable.PGCONFIG, usual);
        } else {
            attempt.problems()
                    .forEach(problem ->
                            draft.warn(
                                    "The directory of PGCONFIG is ignored: " + problem.sentence()));
        }
    }

    private SortedMap<String, Sourced> fromVariables() {
        SortedMap<String, Sourced> asked = new TreeMap<>();
        draft.get(Variable.IP_LIST).ifPresent(given -> asked.put("listen_addresses", given));
        draft.get(Variable.WAL_SIZE).ifPresent(given -> asked.put("max_wal_size", given));
        draft.get(Variable.PG_TUNE_MAX_CONNECTIONS)
                .ifPresent(given -> asked.put("max_connections", given));
        for (Variable variable : OF_THAT_NAME) {
            draft.get(variable).ifPresent(given -> override(asked, variable.name(), given));
        }
        draft.environment()
                .forEach((name, value) -> {
                    Matcher prefixed = PREFIXED.matcher(name);
                    if (prefixed.matches()
                            && !value.isEmpty()
                            && !SERVICE_LINK.matcher(name + "=" + value).matches()
                            && !Variable.POSTGRESQL_PASSWORD.names.contains(name)) {
                        override(
                                asked,
                                prefixed.group(1).replace("__", "."),
                                new Sourced(value, name));
                    }
                });
        for (String argument :
                draft.environment()
                        .getOrDefault(OwnVariables.IMAGE_ARGUMENTS, "")
                        .lines()
                        .toList()) {
            String[] parts = argument.split("=", 2);
            if (parts.length == 2 && parts[0].matches("[\\w.-]+")) {
                override(
                        asked, parts[0].replace('-', '_'), new Sourced(parts[1], "-c " + parts[0]));
            } else {
                draft.refuse("-c " + parts[0], "must have the form -c NAME=VALUE");
            }
        }
        return asked;
    }

    private void override(SortedMap<String, Sourced> asked, String name, Sourced given) {
        Sourced before = asked.put(name.toLowerCase(Locale.ROOT), given);
        if (before != null && !before.value().equals(given.value())) {
            draft.warn(
                    "%1$s and %2$s differ: %1$s is used"
                            .formatted(given.origin(), before.origin()));
        }
    }

    private void readDirectory(Variable variable, String usual) throws IOException {
        Optional<Path> named = draft.path(variable);
        if (named.isPresent() && !Files.isDirectory(named.get())) {
            draft.refuse(variable, "isn't a directory; mount one there, or remove the variable");
        }
        for (Path file : Container.list(named.orElse(container.file(usual)))) {
            if (file.endsWith("pg_hba.conf") || file.endsWith("pg_ident.conf")) {
                draft.refuse(
                        file.toString(),
                        "isn't used; put its lines into postgresql.pg_hba or postgresql.pg_ident of KUMKI_CONFIGURATION");
            } else if (file.toString().endsWith(".conf")) {
                readFile(file);
            }
        }
    }

    private void readFile(Path file) throws IOException {
        String text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        if (text.indexOf('\0') >= 0) { // UTF-16
            draft.refuse(file.toString(), NOT_UTF_8);
            return;
        }
        readLines(text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text, file.toString());
    }

    private void readLines(String text, String origin) {
        int number = 0;
        for (String line : text.lines().map(String::strip).toList()) {
            number++;
            SortedMap<String, String> setting = new TreeMap<>();
            GeneratedConf.parse(line, setting);
            boolean malformed = setting.isEmpty() && !line.isEmpty() && !line.startsWith("#");
            if ((malformed ? line : String.join("", setting.values())).contains(UNDECODED)) {
                draft.refuse(origin, "line " + number + " " + NOT_UTF_8);
            } else if (malformed) {
                draft.refuse(origin, "line " + number + " must have the form NAME = VALUE");
            }
            setting.forEach((name, value) ->
                    place(name, new Sourced(value, origin), given -> base.put(name, given)));
        }
    }

    /** Sets a parameter of this node. */
    void set(String name, Sourced given) {
        place(
                name,
                given,
                plain ->
                        draft.put(
                                List.of("postgresql", "parameters", name),
                                plain.value(),
                                plain.origin()));
    }

    /** Sets a parameter that every other source overrides. */
    void suggest(String name, Sourced given) {
        if (!inDataDirectory.containsKey(name)) {
            base.putIfAbsent(name, given);
        }
    }

    /** Whether a local source sets one of these, also {@code ALTER SYSTEM}. */
    boolean anySet(List<String> names) {
        Map<String, String> stored = new TreeMap<>(inDataDirectory);
        draft.text(Identity.DATA_DIR)
                .ifPresent(data ->
                        stored.putAll(
                                GeneratedConf.readIfPossible(
                                        Path.of(data, "postgresql.auto.conf"))));
        return names.stream().anyMatch(name -> value(name).isPresent() || stored.containsKey(name));
    }

    /** The value so far, as a new cluster would have it. */
    Optional<String> value(String name) {
        return draft.text("postgresql.parameters." + name)
                .or(() -> draft.text("bootstrap.dcs.postgresql.parameters." + name))
                .or(() -> Optional.ofNullable(base.get(name)).map(Sourced::value));
    }

    void preloadFirst(String library, String origin) {
        String name = "shared_preload_libraries";
        set(
                name,
                new Sourced(
                        String.join(",", Draft.items(library + "," + value(name).orElse(""))),
                        origin));
    }

    /**
     * @param ordinary takes a parameter that the agent doesn't manage itself
     */
    private void place(String name, Sourced given, Consumer<Sourced> ordinary) {
        String listen = draft.text(LISTEN).orElse("0.0.0.0");
        String hosts = listen.replaceFirst(":\\d+$", "");
        switch (name) {
            case "port" -> {
                portGiven = true;
                listen(hosts + ":" + given.value(), given);
            }
            case "listen_addresses" ->
                    listen(
                            withLoopback(given.value())
                                    + (hosts.equals(listen)
                                            ? ":5432"
                                            : listen.substring(hosts.length())),
                            given);
            case "cluster_name" ->
                    draft.warn(
                            "cluster_name of " + given.origin() + " is ignored: set KUMKI_SCOPE");
            case "data_directory" ->
                    draft.refuse(given.origin(), "can't set data_directory; use PGDATA");
            case "include", "include_dir", "include_if_exists", "config_file" ->
                    draft.refuse(
                            given.origin(),
                            "can't use " + name + "; put the files into EXTRA_CONF_DIR");
            default ->
                    ControlledParameters.rule(name)
                            .ifPresentOrElse(
                                    rule -> controlled(name, given, rule),
                                    () -> ordinary.accept(given));
        }
    }

    private void listen(String addresses, Sourced given) {
        draft.set(LISTEN, addresses, given.origin());
    }

    /** The agent checks passwords and WAL positions through the loopback address. */
    private static String withLoopback(String addresses) {
        List<String> hosts = new ArrayList<>(Draft.items(addresses));
        if (Collections.disjoint(hosts, List.of("*", "0.0.0.0", "localhost", "127.0.0.1"))) {
            hosts.add("127.0.0.1");
        }
        return String.join(",", hosts);
    }

    private void controlled(String name, Sourced given, ControlledParameters.Rule rule) {
        Optional<String> value = rule.read().apply(given.value());
        if (value.isEmpty()) {
            draft.refuse(given, name + " must be " + rule.allowed());
            return;
        }
        ofCluster.put(name, new Sourced(value.get(), given.origin()));
        // a node without this section must not begin to create clusters
        if (draft.at("bootstrap") != null) {
            Object typed = value.get().matches("\\d+") ? Integer.valueOf(value.get()) : value.get();
            draft.set("bootstrap.dcs.postgresql.parameters." + name, typed, given.origin());
        }
    }
}
