package io.kumki.agent.features.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kumki.ctl.CommandRunner;
import io.kumki.ctl.console.Console;
import io.kumki.ctl.session.Surroundings;
import io.vertx.core.Vertx;
import io.vertx.core.parsetools.RecordParser;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.Reader;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Runs a script's {@code kumkictl} in the test's JVM, because a new JVM for each call is slow. It
 * has no etcd.
 */
final class InProcessKumkictl {

    private final int port;

    InProcessKumkictl(Vertx vertx) {
        port =
                vertx.createNetServer()
                        .connectHandler(socket ->
                                RecordParser.newDelimited("\n", socket)
                                        .handler(line ->
                                                vertx.executeBlocking(
                                                                () -> run(line.toString(UTF_8)),
                                                                false)
                                                        .otherwise(failure -> "1\n" + failure)
                                                        .onSuccess(answer ->
                                                                socket.write(answer)
                                                                        .eventually(
                                                                                socket::close))))
                        .listen(0, "127.0.0.1")
                        .await()
                        .actualPort();
    }

    /** The shell function that takes the program's place. */
    String function() {
        return """
        kumkictl() {
            local IFS=$'\\t' code
            { echo "$*" >&3 && read -r code && cat; } 3<>/dev/tcp/127.0.0.1/%d <&3
            return "$code"
        }
        """
                .formatted(port);
    }

    /** Returns the exit code in the first line, and then the output. */
    private static String run(String arguments) {
        var output = new ByteArrayOutputStream();
        var stream = new PrintStream(output, true, UTF_8);
        int code =
                new CommandRunner(
                                new Surroundings(
                                        new Console(
                                                new BufferedReader(Reader.nullReader()),
                                                stream,
                                                stream,
                                                false),
                                        Map.of(),
                                        Clock.systemUTC(),
                                        Thread::sleep,
                                        new Random(),
                                        (_, _, _, _) -> {
                                            throw new AssertionError("there is no etcd");
                                        },
                                        Path.of("/nonexistent")))
                        .run(List.of(arguments.split("\t", -1)));
        return code + "\n" + output.toString(UTF_8);
    }
}
