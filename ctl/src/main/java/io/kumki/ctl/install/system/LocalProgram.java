package io.kumki.ctl.install.system;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.console.CtlException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/** The outcome of a program on this machine. No shell reads its arguments. */
public record LocalProgram(int exitCode, String output, String errors) {

    /** Longer than systemd waits for etcd's start. */
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private static final List<String> DIRECTORIES =
            List.of("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin");

    /** Looks where systemd's services do. */
    public static Optional<Path> find(String name) {
        return DIRECTORIES.stream()
                .map(directory -> Path.of(directory, name))
                .filter(Files::isExecutable)
                .findFirst();
    }

    static LocalProgram run(String... command) {
        return run(Map.of(), List.of(command));
    }

    /**
     * The caller's variables aren't passed on, because they could point the program at another
     * server.
     */
    static LocalProgram run(Map<String, String> variables, List<String> command) {
        return run(variables, command, "");
    }

    /**
     * @param input must fit into a pipe. Unlike the arguments, other users can't read it
     */
    public static LocalProgram run(
            Map<String, String> variables, List<String> command, String input) {
        ProcessBuilder builder =
                new ProcessBuilder(new ArrayList<>(command)).directory(Path.of("/").toFile());
        find(command.getFirst()).ifPresent(path -> builder.command().set(0, path.toString()));
        builder.environment().clear();
        builder.environment().put("PATH", String.join(":", DIRECTORIES));
        builder.environment().putAll(variables);
        try {
            Process process = builder.start();
            try (OutputStream in = process.getOutputStream()) {
                in.write(input.getBytes(StandardCharsets.UTF_8));
            }
            FutureTask<String> output = collect(process.getInputStream());
            FutureTask<String> errors = collect(process.getErrorStream());
            if (!process.waitFor(LIMIT)) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
                throw new CtlException(
                        String.join(" ", command)
                                + " didn't end within "
                                + LIMIT.toSeconds()
                                + " s");
            }
            return new LocalProgram(process.exitValue(), output.get(), errors.get());
        } catch (IOException | ExecutionException e) {
            throw new CtlException("can't run " + command.getFirst() + ": " + e.getMessage(), e);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new AbortedException();
        }
    }

    public static LocalProgram asPostgres(Map<String, String> variables, String... command) {
        return run(
                variables,
                Stream.concat(Stream.of("runuser", "-u", "postgres", "--"), Stream.of(command))
                        .toList());
    }

    /** Runs a program that must succeed, and returns its output. */
    public static String require(String... command) {
        LocalProgram result = run(command);
        if (!result.succeeded()) {
            throw new CtlException(String.join(" ", command) + " failed: " + result.errors());
        }
        return result.output();
    }

    private static FutureTask<String> collect(InputStream stream) {
        FutureTask<String> text =
                new FutureTask<>(
                        () -> new String(stream.readAllBytes(), StandardCharsets.UTF_8).strip());
        Thread.ofPlatform().daemon().start(text);
        return text;
    }

    public boolean succeeded() {
        return exitCode == 0;
    }

    String lastError() {
        return errors.substring(errors.lastIndexOf('\n') + 1);
    }

    public JsonNode json() {
        try {
            return new ObjectMapper().readTree(output);
        } catch (JsonProcessingException e) {
            throw new CtlException("expected JSON from a program, but got: " + output, e);
        }
    }
}
