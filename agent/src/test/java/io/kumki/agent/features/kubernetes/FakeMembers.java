package io.kumki.agent.features.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.parsetools.RecordParser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/**
 * Stands in for the members' REST APIs, and for {@code kumki}, {@code kumkictl} and {@code psql}.
 * Until a test changes an answer, the cluster is healthy and every program succeeds.
 */
final class FakeMembers {

    /** Sends the call to the test, and ends with its answer. */
    private static final String PROGRAMS =
            """
            ask_the_test() {
                local call=$* code rest= line
                [ ! -e "$KUMKI_RESTAPI_PASSWORD_FILE" ] || read -r rest <"$KUMKI_RESTAPI_PASSWORD_FILE" || true
                {
                    printf '%s\\n' "${call//$'\\n'/ }"$'\\t'"${PGPASSWORD:-}"$'\\t'"$rest" >&3
                    read -r code
                    while IFS= read -r line; do printf '%s\\n' "$line"; done
                } 3<>"/dev/tcp/127.0.0.1/$PROGRAMS_PORT" <&3
                return "$code"
            }
            kumki() { ask_the_test kumki "$@"; }
            kumkictl() { ask_the_test kumkictl "$@"; }
            psql() { ask_the_test psql "$@"; }
            """;

    /**
     * @param text such as {@code shop-0 GET /patroni}, or {@code kumkictl list -f tsv}
     */
    record Call(String text, String sqlPassword, String restPassword) {}

    /**
     * @param code the HTTP status, or the exit code
     */
    record Answer(int code, String text) {
        static final Answer SUCCESS = new Answer(0, "");
        static final Answer FAILURE = new Answer(1, "");

        /** Takes JSON with single quotes. */
        static Answer json(String body) {
            return new Answer(200, body.replace('\'', '"'));
        }
    }

    private record Rule(String pattern, Function<Call, Answer> answer) {}

    final List<String> calls = new CopyOnWriteArrayList<>();

    private final Release release;
    private final List<Rule> rules = new CopyOnWriteArrayList<>();
    private final Map<String, Integer> ports = new ConcurrentHashMap<>();
    private final int programsPort;
    private boolean hasTls;

    FakeMembers(Release release, int count) {
        this.release = release;
        for (int number = 0; number < count; number++) {
            listen("shop-" + number, new HttpServerOptions());
        }
        programsPort =
                release.vertx
                        .createNetServer()
                        .connectHandler(socket ->
                                RecordParser.newDelimited("\n", socket)
                                        .handler(line -> serve(socket, line.toString(UTF_8))))
                        .listen(0, "127.0.0.1")
                        .await()
                        .actualPort();
        on(".*", Answer.SUCCESS);
        on("shop-.*", new Answer(503, ""));
        on(".* GET /patroni.*", status(""));
        on(".* GET /config", Answer.json("{'ttl': 30, 'loop_wait': 10}"));
        on(".* GET /verdict", Answer.json("{'findings': []}"));
        on("psql .*pg_is_in_recovery.*", new Answer(0, "f"));
        on("psql .*-standbys .*pg_is_in_recovery.*", new Answer(0, "t"));
    }

    /**
     * A {@code /patroni} of a member that runs the current pod template.
     *
     * @param fields more of them, each after a comma
     */
    static Answer status(String fields) {
        return Answer.json(
                "{'server_version': 170005, 'tags': {'template': 'current'}" + fields + "}");
    }

    /** The newest rule whose pattern matches the whole {@link Call#text} answers. */
    void on(String pattern, Function<Call, Answer> answer) {
        rules.addFirst(new Rule(pattern, answer));
    }

    void on(String pattern, Answer answer) {
        on(pattern, _ -> answer);
    }

    /**
     * Replaces a member by one with TLS.
     *
     * @param pair the path of the files {@code .crt} and {@code .key}, without those endings
     */
    void useTls(String pod, Path pair) {
        hasTls = true;
        PemKeyCertOptions files =
                new PemKeyCertOptions().setCertPath(pair + ".crt").setKeyPath(pair + ".key");
        listen(pod, new HttpServerOptions().setSsl(true).setKeyCertOptions(files));
    }

    /** A pod of that Job which reaches these members. */
    JobPod job(String name) throws IOException {
        JobPod job =
                release.job(name)
                        .with("JOB_TEMPLATE", "current")
                        .with("PROGRAMS_PORT", String.valueOf(programsPort))
                        .define(PROGRAMS);
        if (!hasTls) {
            job.with("JOB_REST_TLS", "false");
        }
        ports.forEach((pod, port) -> job.route(pod + ".shop-members/8008", port));
        return job;
    }

    private void listen(String pod, HttpServerOptions options) {
        ports.put(
                pod,
                release.vertx
                        .createHttpServer(options)
                        .requestHandler(request -> serve(pod, request))
                        .listen(0, "127.0.0.1")
                        .await()
                        .actualPort());
    }

    private void serve(String pod, HttpServerRequest request) {
        String login = request.getHeader("Authorization");
        String password =
                login == null
                        ? ""
                        : new String(Base64.getDecoder().decode(login.replace("Basic ", "")), UTF_8)
                                .replaceFirst("^admin:", "");
        Answer answer =
                answer(new Call(pod + " " + request.method() + " " + request.uri(), "", password));
        request.response().setStatusCode(answer.code()).end(answer.text());
    }

    private void serve(NetSocket socket, String line) {
        String[] fields = line.split("\t", 3);
        Answer answer = answer(new Call(fields[0], fields[1], fields[2]));
        socket.write(answer.code() + "\n" + answer.text() + "\n").onComplete(_ -> socket.close());
    }

    private synchronized Answer answer(Call call) {
        calls.add(call.text());
        return rules.stream()
                .filter(rule -> call.text().matches(rule.pattern()))
                .findFirst()
                .orElseThrow()
                .answer()
                .apply(call);
    }
}
