package io.kumki.agent.features.image;

import io.kumki.agent.config.ImageSetup.Sourced;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.programs.ShellWords;
import io.kumki.config.Section;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Adds the variables' options to {@code bootstrap.initdb}. For initdb the last option wins. */
final class Initdb {

    private static final String KEY = "bootstrap.initdb";
    private static final Map<String, String> LONG_NAMES =
            Map.of(
                    "-E",
                    "encoding",
                    "-k",
                    "data-checksums",
                    "-g",
                    "allow-group-access",
                    "-T",
                    "text-search-config",
                    "-c",
                    "set",
                    "-A",
                    "auth");
    private static final Map<String, String> OWN_VARIABLES =
            Map.of(
                    "pgdata",
                    "PGDATA",
                    "waldir",
                    "POSTGRES_INITDB_WALDIR",
                    "username",
                    "POSTGRES_USER",
                    "pwfile",
                    "POSTGRES_PASSWORD_FILE");

    private Initdb() {}

    static void apply(Draft draft, Container container) throws IOException {
        for (Variable variable : List.of(Variable.DEFAULT_COLLATION, Variable.DEFAULT_CTYPE)) {
            draft.get(variable).ifPresent(given -> requireLocale(draft, given, given.value()));
        }
        List<Object> options = new ArrayList<>();
        draft.get(Variable.DEFAULT_ENCODING)
                .ifPresent(given -> options.add("encoding=" + given.value()));
        draft.get(Variable.DEFAULT_COLLATION)
                .ifPresent(given -> options.add("lc-collate=" + given.value()));
        draft.get(Variable.DEFAULT_CTYPE)
                .ifPresent(given -> options.add("lc-ctype=" + given.value()));
        draft.number(Variable.WAL_SEGSIZE, 1)
                .ifPresent(megabytes -> options.add("wal-segsize=" + megabytes));
        Identity.inVolume(draft, container, Variable.POSTGRES_INITDB_WALDIR)
                .ifPresent(directory -> {
                    List<Object> option = List.of(Map.of("waldir", directory.toString()));
                    options.addAll(option);
                    append(draft, "postgresql.basebackup", option, "POSTGRES_INITDB_WALDIR");
                });
        draft.all(Variable.POSTGRES_INITDB_ARGS)
                .forEach(given -> options.addAll(parse(draft, given)));
        Variable[] used = {
            Variable.DEFAULT_ENCODING,
            Variable.DEFAULT_COLLATION,
            Variable.DEFAULT_CTYPE,
            Variable.WAL_SEGSIZE,
            Variable.POSTGRES_INITDB_WALDIR,
            Variable.POSTGRES_INITDB_ARGS
        };
        if (!runs(draft)) {
            draft.ignore("this node doesn't create a cluster with initdb", used);
        } else if (!options.isEmpty()) {
            append(draft, KEY, options, draft.names(used));
        }
    }

    /** Whether this node would create a cluster with initdb, rather than restore or copy one. */
    static boolean runs(Draft draft) {
        return draft.at("bootstrap") != null
                && draft.text("bootstrap.method").orElse("initdb").equals("initdb")
                && draft.at("bootstrap.dcs.standby_cluster") == null;
    }

    private static void requireLocale(Draft draft, Sourced given, String locale) {
        ProgramRun run =
                Programs.run(ProgramCall.of(List.of("locale", "charmap")).with("LC_ALL", locale));
        if (runs(draft) && run.stderr().contains("Cannot set LC_")) {
            draft.refuse(
                    given,
                    "the image lacks the locale "
                            + locale
                            + "; add it to the build argument LOCALES, or choose one of \"locale -a\"");
        }
    }

    private static void append(Draft draft, String path, List<Object> options, String origin) {
        List<Object> all = new ArrayList<>();
        if (draft.at(path) instanceof List<?> list) {
            all.addAll(list);
        } else {
            Section.of(draft.at(path))
                    .values()
                    .forEach((name, value) -> {
                        if (value != null && !value.equals("")) {
                            all.add(Map.of(name, value));
                        }
                    });
        }
        all.addAll(options);
        draft.set(path, all, origin);
    }

    private static List<String> parse(Draft draft, Sourced given) {
        List<String> options = new ArrayList<>();
        for (String word : ShellWords.split(given.value())) {
            String longName = LONG_NAMES.get(word);
            if (word.startsWith("--")) {
                options.add(word.substring(2));
            } else if (longName != null) {
                options.add(longName);
            } else if (!word.startsWith("-")
                    && !options.isEmpty()
                    && !options.getLast().contains("=")) {
                options.add(options.removeLast() + "=" + word);
            } else {
                draft.refuse(given, "can't read " + word + "; write options as --name=value");
            }
        }
        for (String option : options) {
            String name = option.replaceFirst("=.*", "");
            if (OWN_VARIABLES.containsKey(name)) {
                draft.refuse(given, "can't set --" + name + "; use " + OWN_VARIABLES.get(name));
            } else if (option.matches("(locale|lc-\\w+)=.*")
                    && !given.value().contains("locale-provider")) {
                requireLocale(draft, given, option.substring(name.length() + 1));
            } else if (name.startsWith("auth")) {
                draft.warn(
                        "--"
                                + name
                                + " of "
                                + given.origin()
                                + " is ignored: the agent writes pg_hba.conf; use EXTERNAL_ACCESS_METHOD");
            }
        }
        return options;
    }
}
