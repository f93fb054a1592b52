package io.kumki.ctl.setup;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/** All that differs between the families of Linux, for {@code install} and {@code deploy}. */
public enum Family {
    /** Also Ubuntu, and any system that isn't recognised. */
    DEBIAN(
            "apt-get",
            "/usr/lib/postgresql/",
            "/var/lib/postgresql",
            "postgresql-N",
            "etcd-server etcd-client"),
    /** With the RPMs of PostgreSQL's own repository. */
    RED_HAT(
            "dnf",
            "/usr/pgsql-",
            "/var/lib/pgsql",
            "postgresqlN-server postgresqlN-contrib",
            "etcd");

    public static final String RED_HAT_PAGE = "docs/reference/other-systems.md";

    /** The settings that the unit of Red Hat's etcd reads, until the installation replaces them. */
    public static final Path RED_HAT_ETCD = Path.of("/etc/etcd/etcd.conf");

    /** Finds Red Hat's family in {@code os-release}. It must also suit {@code grep -E}. */
    static final String RED_HAT_RELEASE = "^ID(_LIKE)?=.*(rhel|fedora)";

    private final String installer;
    private final String programs;
    private final String home;
    private final String serverPackages;
    private final String etcdPackages;

    Family(String installer, String programs, String home, String server, String etcd) {
        this.installer = installer;
        this.programs = programs;
        this.home = home;
        this.serverPackages = server;
        this.etcdPackages = etcd;
    }

    public static Family here() {
        Path release = Path.of("/etc/os-release");
        return of(Files.exists(release) ? Disk.read(release) : "");
    }

    static Family of(String osRelease) {
        return Pattern.compile("(?m)" + RED_HAT_RELEASE).matcher(osRelease).find()
                ? RED_HAT
                : DEBIAN;
    }

    public Path binDir(int major) {
        return Path.of(programs + major, "bin");
    }

    public Path dataDir(int major, String cluster) {
        return Path.of(home, String.valueOf(major), cluster);
    }

    public String installCommand(String packages) {
        return installer + " install " + packages;
    }

    /** Only Debian has a package for its default version, so Red Hat's gets an example. */
    public String serverPackages(Optional<Integer> major) {
        return major.isEmpty() && this == DEBIAN
                ? "postgresql"
                : serverPackages.replace("N", String.valueOf(major.orElse(17)));
    }

    public String etcdPackages() {
        return etcdPackages;
    }

    /** The same facts in one line, which {@code deploy} reads. */
    String facts() {
        return String.join(":", installer, programs, home, serverPackages, etcdPackages);
    }
}
