package io.kumki.ctl.doctor;

/**
 * Something that {@code doctor} found.
 *
 * @param check a stable name for scripts and {@code --skip}
 */
public record Finding(Severity severity, Check check, String problem, String remedy) {

    /** Worst first, with the exit codes that monitoring plugins use. */
    public enum Severity {
        CRITICAL(2),
        WARNING(1),
        NOTE(0);

        private final int exitCode;

        Severity(int exitCode) {
            this.exitCode = exitCode;
        }

        public int exitCode() {
            return exitCode;
        }
    }

    /** The subjects of the checks, named as on the command line. */
    public enum Check {
        leader,
        members,
        standbys,
        sync,
        fencing,
        slots,
        lag,
        timelines,
        parameters,
        restarts,
        archiver,
        backups,
        dumps,
        pooler,
        disk,
        etcd,
        clocks,
        certificates,
        settings,
        maintenance,
        sql;

        public Finding critical(String problem, String remedy) {
            return new Finding(Severity.CRITICAL, this, problem, remedy);
        }

        Finding warning(String problem, String remedy) {
            return new Finding(Severity.WARNING, this, problem, remedy);
        }

        Finding note(String problem, String remedy) {
            return new Finding(Severity.NOTE, this, problem, remedy);
        }
    }

    Finding criticalIf(boolean urgent) {
        return urgent ? check.critical(problem, remedy) : this;
    }

    Finding inGroup(int group) {
        return new Finding(severity, check, "group " + group + ": " + problem, remedy);
    }
}
