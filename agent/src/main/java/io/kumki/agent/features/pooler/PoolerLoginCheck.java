package io.kumki.agent.features.pooler;

import io.kumki.agent.features.pooler.PooledLogin.Client;
import io.kumki.agent.time.LoopClock;
import io.kumki.common.background.Background;
import io.kumki.common.sql.Sql;
import io.kumki.config.HostPort;
import io.kumki.dcs.cluster.ReportPhrases;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Tests what every new client needs: PgBouncer's port is open, PgBouncer admits one more client, it
 * logs in to the primary as {@code kumki_pooler}, and its {@code auth_query} finds a role there.
 *
 * <p>The login uses PgBouncer's private socket, because the port refuses that role. It writes no
 * WAL, and runs only while there is a reader. Call it on the loop's context.
 */
final class PoolerLoginCheck {

    /** Longer than {@code server_idle_timeout}, so that the check keeps no connection open. */
    private static final Duration AFTER_SUCCESS = Duration.ofSeconds(22);

    private static final Duration AFTER_FAILURE = Duration.ofSeconds(10);

    /** After a refusal, a pool refuses its clients for one {@code server_login_retry}. */
    private static final Duration SECOND_TRY = Duration.ofMillis(1200);

    private static final int CONNECT_MILLIS = 1000;

    /** The way to a primary that serves. */
    record Way(HostPort listen, String database, String authQuery, Route route) {}

    private final Path directory;
    private final LoopClock clock;
    private final Problems problems;
    private final Supplier<Optional<Way>> way;
    private PooledLogin last = PooledLogin.NONE;
    private Optional<Way> checked = Optional.empty();
    private Future<Void> run = Future.succeededFuture();
    private long nextNanos;

    /**
     * @param directory has PgBouncer's socket
     * @param way empty while clients are held, or no primary serves
     */
    PoolerLoginCheck(
            Path directory, LoopClock clock, Problems problems, Supplier<Optional<Way>> way) {
        this.directory = directory;
        this.clock = clock;
        this.problems = problems;
        this.way = way;
    }

    PooledLogin last() {
        return last;
    }

    /** Logs in unless the last result is recent. Never fails. */
    Future<Void> refresh() {
        Optional<Way> now = way.get();
        if (!now.equals(checked)) {
            // a failure on another way says nothing about this one
            record(new PooledLogin(last.lastWorked(), Optional.empty(), Set.of()));
            nextNanos = clock.nanos();
            checked = now;
        }
        if (now.isPresent() && run.isComplete() && clock.nanos() - nextNanos >= 0) {
            run =
                    attempt(now.get())
                            .recover(_ -> pause().compose(_ -> attempt(now.get())))
                            .transform(result -> ended(now, result));
        }
        return run;
    }

    private Future<Void> ended(Optional<Way> taken, AsyncResult<Set<Client>> result) {
        Optional<Throwable> failure = Optional.ofNullable(result.cause());
        // a change of the primary meanwhile explains any failure
        if (taken.equals(way.get())) {
            record(
                    new PooledLogin(
                            failure.isEmpty() ? Optional.of(clock.wall()) : last.lastWorked(),
                            failure.map(cause -> String.valueOf(cause.getMessage())),
                            result.succeeded() ? result.result() : Set.of()));
            nextNanos =
                    clock.nanos() + (failure.isEmpty() ? AFTER_SUCCESS : AFTER_FAILURE).toNanos();
        }
        return Future.succeededFuture();
    }

    private void record(PooledLogin result) {
        last = result;
        problems.list(ReportPhrases.POOLED_LOGIN_FAILS, result.failure().stream().toList());
    }

    private Future<Void> pause() {
        return Future.future(over -> clock.schedule(SECOND_TRY, over::complete));
    }

    private Future<Set<Client>> attempt(Way taken) {
        return Background.platform("pooler-login")
                .call(
                        () -> {
                            logIn(taken);
                            return clients(taken);
                        },
                        clock::execute);
    }

    private Set<Client> clients(Way taken) throws IOException {
        try (AdminConsole admin = new AdminConsole(socket(taken))) {
            return admin.run("SHOW CLIENTS").stream()
                    .map(row ->
                            new Client(
                                    row.getOrDefault("database", ""),
                                    row.getOrDefault("user", ""),
                                    row.getOrDefault("addr", "").replaceFirst("^unix.*", "")))
                    .collect(Collectors.toSet());
        }
    }

    private Path socket(Way taken) {
        return directory.resolve(".s.PGSQL." + taken.listen().port());
    }

    private void logIn(Way taken) throws IOException {
        requireOpen(taken.listen());
        try (AdminConsole session =
                new AdminConsole(socket(taken), LoginRole.NAME, taken.database())) {
            String lookUp = taken.authQuery().replace("$1", Sql.literal(LoginRole.NAME));
            List<Map<String, String>> rows =
                    session.run("the look-up of a role", "SELECT 1 FROM (" + lookUp + ") found");
            if (rows.isEmpty()) {
                throw new IOException(
                        "the primary's login function doesn't find the role kumki_pooler; let that role log in, and let a superuser own the schema kumki_pooler");
            }
        }
    }

    private static void requireOpen(HostPort listen) throws IOException {
        try (Socket socket = new Socket()) {
            // for a wildcard, Java would connect to the address of the host's name
            InetAddress host =
                    InetAddress.getByName(listen.host().equals("*") ? "0.0.0.0" : listen.host());
            if (host.isAnyLocalAddress()) {
                host = InetAddress.ofLiteral(host.getAddress().length == 4 ? "127.0.0.1" : "::1");
            }
            socket.connect(new InetSocketAddress(host, listen.port()), CONNECT_MILLIS);
        } catch (IOException e) {
            throw new IOException(
                    "pgbouncer.listen = %s: the port takes no connection (%s)"
                            .formatted(listen, e.getMessage()),
                    e);
        }
    }
}
