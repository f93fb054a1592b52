package io.kumki.agent.chaos;

import java.nio.file.Path;

/**
 * A file system on a loop device, which can hang, fill up or fail. {@code chaos-hosts down} removes
 * it.
 */
final class Volume {

    final Path path;
    private final String image;

    Volume(Path path, int megabytes) {
        this.path = path;
        this.image = path + ".image";
        Hosts.run("mkdir", "-p", path.toString());
        Hosts.run("truncate", "-s", megabytes + "M", image);
        Hosts.run("mkfs.ext4", "-qF", "-m", "0", "-E", "lazy_itable_init=0", image);
        mount();
    }

    private void mount() {
        Hosts.run("mount", "-o", "loop,noatime,errors=remount-ro", image, path.toString());
    }

    /** Writes hang until the result is run. */
    Runnable freeze() {
        Hosts.run("fsfreeze", "--freeze", path.toString());
        return () -> Hosts.run("fsfreeze", "--unfreeze", path.toString());
    }

    /** Takes all room until the result is run. */
    Runnable fill() {
        Hosts.run(
                "sh",
                "-c",
                "cd \"$0\" && { fallocate -l 10G ballast; cat /dev/zero >ballast2; true; }",
                path.toString());
        return () -> Hosts.run("rm", path + "/ballast", path + "/ballast2");
    }

    /** As after an error of the device. Only {@link #remount} ends it. */
    void turnReadOnly() {
        Hosts.run("sync", "-f", path.toString());
        Hosts.run("mount", "-o", "remount,abort", path.toString());
    }

    void remount() {
        Hosts.run("umount", path.toString());
        // another mount namespace may still hold the failed file system, and a new mount would
        // share it
        Hosts.run(
                "sh", "-c", "cp --sparse=always \"$0\" \"$0.new\" && mv \"$0.new\" \"$0\"", image);
        mount();
    }

    /** As {@code MAJOR:MINOR}. */
    String device() {
        return Hosts.run("findmnt", "-no", "MAJ:MIN", path.toString()).strip();
    }
}
