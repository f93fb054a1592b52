package io.kumki.agent.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The network namespaces of {@code tools/test/chaos-hosts}: starts, finds, signals and cuts off.
 */
final class Hosts {

    private static final List<String> AS_POSTGRES =
            List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups");

    private static final Duration POWER_OFF_LIMIT = Duration.ofSeconds(30);

    /** Seen from the host that is cut off. */
    enum Direction {
        /** Hears nothing, but is heard. */
        IN,
        /** Is not heard, but hears. */
        OUT,
        BOTH
    }

    final Freezer freezer;
    private final String prefix;

    Hosts(int slot) {
        prefix = "kumki-chaos" + slot + "-";
        freezer = new Freezer(prefix + "frozen");
    }

    static String address(String host) {
        int number = host.charAt(host.length() - 1) - '0';
        return "10.77.0." + (host.startsWith("e") ? 10 + number : number);
    }

    /** The programs write there as the user postgres. */
    static void giveToPostgres(Path directory) {
        run(List.of("chown", "-R", "postgres:", directory.toString()));
    }

    /** Starts a program on a host as the user postgres, its output into a file. */
    Process start(String host, Path directory, Path log, List<String> command) {
        List<String> whole = new ArrayList<>(inside(host));
        whole.addAll(AS_POSTGRES);
        whole.addAll(command);
        try {
            ProcessBuilder builder =
                    new ProcessBuilder(whole)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                            .directory(directory.toFile());
            builder.environment().put("LC_ALL", "C.UTF-8");
            return builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts a program whose output goes to this one's. */
    void startAsRoot(String host, List<String> command) {
        try {
            new ProcessBuilder(Stream.concat(inside(host).stream(), command.stream()).toList())
                    .inheritIO()
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Sends the packets from these peers through netfilter's queue 0, and returns what ends that.
     * On the sender, TCP would count them as unsent, and slow down.
     */
    Runnable queue(String host, List<String> peers) {
        String addresses = String.join(",", peers.stream().map(Hosts::address).toList());
        iptables(host, "-A", "INPUT", "-s", addresses, "-j", "NFQUEUE");
        return () -> iptables(host, "-D", "INPUT", "-s", addresses, "-j", "NFQUEUE");
    }

    void cut(String host, List<String> peers, Direction direction) {
        rules(host, "-I", peers, direction);
    }

    /** Cuts both ways, and returns what heals it. */
    Runnable cutOff(String host, List<String> peers) {
        cut(host, peers, Direction.BOTH);
        return () -> heal(host, peers, Direction.BOTH);
    }

    void heal(String host, List<String> peers, Direction direction) {
        rules(host, "-D", peers, direction);
    }

    private void rules(String host, String change, List<String> peers, Direction direction) {
        String addresses = String.join(",", peers.stream().map(Hosts::address).toList());
        if (direction != Direction.OUT) {
            iptables(host, change, "INPUT", "-s", addresses, "-j", "DROP");
        }
        if (direction != Direction.IN) {
            iptables(host, change, "OUTPUT", "-d", addresses, "-j", "DROP");
        }
    }

    /** Returns what heals it. */
    Runnable cutAllButEtcd(String host, List<String> peers) {
        String addresses = String.join(",", peers.stream().map(Hosts::address).toList());
        Consumer<String> rules =
                change -> {
                    dropServerAndApi(host, change, "INPUT", "-s", addresses);
                    dropServerAndApi(host, change, "OUTPUT", "-d", addresses);
                };
        rules.accept("-I");
        return () -> rules.accept("-D");
    }

    /** No packet in or out, to the clients neither. */
    void unplug(String host) {
        iptables(host, "-I", "INPUT", "!", "-i", "lo", "-j", "DROP");
        iptables(host, "-I", "OUTPUT", "!", "-o", "lo", "-j", "DROP");
    }

    void plug(String host) {
        iptables(host, "-D", "INPUT", "!", "-i", "lo", "-j", "DROP");
        iptables(host, "-D", "OUTPUT", "!", "-o", "lo", "-j", "DROP");
    }

    /** Loses a share of the packets that come in. */
    void lose(String host, String probability, boolean begin) {
        iptables(
                host,
                begin ? "-I" : "-D",
                "INPUT",
                "!",
                "-i",
                "lo",
                "-m",
                "statistic",
                "--mode",
                "random",
                "--probability",
                probability,
                "-j",
                "DROP");
    }

    /** All processes of a host. */
    List<Long> processes(String host) {
        return run(List.of("ip", "netns", "pids", prefix + host))
                .lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .map(Long::valueOf)
                .toList();
    }

    /** The first process of a host whose command name begins so. */
    List<Long> processes(String host, String commandPrefix) {
        return processes(host).stream()
                .filter(pid -> read(pid, "comm").startsWith(commandPrefix))
                .toList();
    }

    /** Kills everything on a host, as if its power went, and waits until its files are closed. */
    void powerOff(String host) {
        Set<Long> killed = new HashSet<>();
        ChaosCluster.require(
                "the end of all processes of " + host,
                POWER_OFF_LIMIT,
                () -> {
                    List<Long> left = processes(host);
                    left.forEach(pid -> signal("KILL", pid));
                    killed.addAll(left);
                    return left.isEmpty() && killed.stream().allMatch(Hosts::hasEnded);
                });
    }

    /**
     * A process leaves the list of its host with its first thread, but its files stay open until
     * the last one ends.
     */
    static boolean hasEnded(long pid) {
        String status = read(pid, "status");
        return status.isEmpty()
                || (status.contains("State:\tZ") && status.contains("Threads:\t1\n"));
    }

    /** Freezes every process of a host, whose kernel still answers. Returns what thaws them. */
    Runnable freeze(String host) {
        return freezer.freeze(() -> processes(host));
    }

    /** Stops a host with its kernel's network, as a hypervisor does. Returns what wakes it. */
    Runnable pause(String host) {
        Runnable thaw = freeze(host);
        Runnable reconnect = blackOut(host);
        return () -> {
            reconnect.run();
            thaw.run();
        };
    }

    /** The switch loses this host's packets, so no sender gets an error. Returns what ends that. */
    Runnable blackOut(String host) {
        onSwitch(host, "nomaster");
        return () -> onSwitch(host, "master", "br0");
    }

    /** The same for all hosts, including that of the clients and HAProxy. */
    Runnable blackOutAll() {
        onSwitch("br0", "down");
        return () -> onSwitch("br0", "up");
    }

    private void onSwitch(String device, String... change) {
        List<String> command = new ArrayList<>(inside("switch"));
        command.addAll(List.of("ip", "link", "set", "dev", device));
        command.addAll(Arrays.asList(change));
        run(command);
    }

    /** Builds a C program of {@code tools/test}. */
    static void compile(String name, String program, String... libraries) {
        Stream<String> gcc =
                Stream.of(
                        "gcc",
                        "-O2",
                        "-Wall",
                        "-Wextra",
                        "-Werror",
                        "-o",
                        program,
                        "tools/test/" + name + ".c");
        run(Stream.concat(gcc, Stream.of(libraries)).toList());
    }

    /** To one that has ended already does nothing. */
    static void signal(String signal, long pid) {
        try {
            Process kill =
                    new ProcessBuilder("kill", "-" + signal, Long.toString(pid))
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start();
            kill.waitFor();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** A file of {@code /proc/PID}; empty for a process that has ended. */
    static String read(long pid, String file) {
        try {
            return Files.readString(Path.of("/proc/" + pid + "/" + file)).replace('\0', ' ');
        } catch (IOException _) {
            return "";
        }
    }

    private void dropServerAndApi(
            String host, String change, String chain, String side, String addresses) {
        // the guards' packets are UDP, on the number of the API's port
        for (String protocol : List.of("tcp", "udp")) {
            iptables(
                    host,
                    change,
                    chain,
                    side,
                    addresses,
                    "-p",
                    protocol,
                    "-m",
                    "multiport",
                    "--ports",
                    "5432,8008",
                    "-j",
                    "DROP");
        }
    }

    private void iptables(String host, String... arguments) {
        List<String> command = new ArrayList<>(inside(host));
        command.addAll(List.of("iptables", "-w"));
        command.addAll(Arrays.asList(arguments));
        run(command);
    }

    private List<String> inside(String host) {
        return List.of("nsenter", "--net=" + namespace(host));
    }

    String namespace(String host) {
        return "/run/netns/" + prefix + host;
    }

    static String asPostgres(String... command) {
        return run(Stream.concat(AS_POSTGRES.stream(), Arrays.stream(command)).toList());
    }

    /** Returns the output, and fails unless the program succeeds. */
    static String run(String... command) {
        return run(List.of(command));
    }

    private static String run(List<String> command) {
        try {
            Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
            process.getOutputStream().close();
            String output =
                    new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (process.waitFor() != 0) {
                throw new IllegalStateException(String.join(" ", command) + ": " + output);
            }
            return output;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
