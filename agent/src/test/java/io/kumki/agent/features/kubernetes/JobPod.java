package io.kumki.agent.features.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.dcs.TimeLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One pod of a Job, with the script, the variables and the volumes that Helm rendered. The pod's
 * paths move below a directory of its own. Its names lead to ports on loopback, or nowhere.
 */
public final class JobPod {

    /** The exit code with which Kubernetes doesn't repeat a Job. */
    public static final int REFUSED = 10;

    static final int KILLED = 137;

    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final String ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";
    private static final Pattern OWN_PATHS =
            Pattern.compile(
                    "/tmp/|/etc/(passwords|kumki|resolv)|/(usr|var)/(lib|share)/postgresql|(?<= )/wal|"
                            + ACCOUNT);

    /** The scripts open every connection through "timeout", so it replaces the name service. */
    private static final String NETWORK =
            """
            declare -A ports=()
            port_of() { port=${ports[$1]:-} && [ -n "$port" ] || { echo "$1: no such host or port" >&2 && return 1; }; }
            timeout() {
                local word words=() port
                if [[ $API_WITHOUT_TLS && $* == *" openssl s_client "*"/serviceaccount/ca.crt "* ]]; then
                    { cat >&3 && cat <&3; } 3<>"/dev/tcp/127.0.0.1/$KUBERNETES_SERVICE_PORT"
                    return
                fi
                for word; do
                    case $word in
                        /dev/tcp/*) port_of "${word#/dev/tcp/}" && word=/dev/tcp/127.0.0.1/$port ;;
                        shop-*:*) port_of "${word/://}" && word=127.0.0.1:$port ;;
                    esac || return
                    words+=("$word")
                done
                command timeout "${words[@]}"
            }
            getent() { [ -n "${ports[$2/8008]:-}" ]; }
            # A pause takes no time, but it counts, so a wait that fails ends soon.
            sleep() { SECONDS=$((SECONDS + $1)); }
            """;

    private final Path root;
    private final FakeApiServer api;
    private final String options;
    private final String script;
    private final Map<String, String> environment = new TreeMap<>();
    private final StringBuilder prelude = new StringBuilder(NETWORK);
    private final CompletableFuture<Process> process = new CompletableFuture<>();

    /**
     * @param output standard output and standard error together
     */
    record Result(int code, String output) {}

    JobPod(Release release, JsonNode pod, Path root) throws IOException {
        this.root = root;
        this.api = release.api;
        JsonNode container = pod.requiredAt("/containers/0");
        options = container.requiredAt("/args/1").asText();
        script = moved(expanded(container.requiredAt("/args/2")));
        variables(container).forEach((name, value) -> environment.put(name, moved(value)));
        define(release.kumkictl.function());
        environment.put("PATH", "/usr/bin:/bin");
        environment.put("HOME", root.toString());
        environment.put("JOB_TIMEOUT", String.valueOf(limit().dividedBy(6).toSeconds()));
        environment.put("KUBERNETES_SERVICE_HOST", "127.0.0.1");
        environment.put("KUBERNETES_SERVICE_PORT", String.valueOf(api.plainPort));
        environment.put("API_WITHOUT_TLS", "true");
        environment.put("KUMKI_IMAGE_BIN_DIR", moved("/usr/lib/postgresql/17/bin"));
        assertThat(write("/usr/lib/postgresql/17/bin/postgres", "").toFile().setExecutable(true))
                .isTrue();
        write("/etc/resolv.conf", "search default.svc.cluster.test svc.cluster.test\n");
        if (pod.required("automountServiceAccountToken").asBoolean()) {
            write(ACCOUNT + "/token", api.token);
        }
        mountVolumes(release, pod);
    }

    private void mountVolumes(Release release, JsonNode pod) throws IOException {
        for (JsonNode mount : pod.requiredAt("/containers/0/volumeMounts")) {
            Path directory = Path.of(root + mount.required("mountPath").asText());
            Files.createDirectories(directory);
            for (JsonNode volume : pod.required("volumes")) {
                if (volume.required("name").equals(mount.required("name"))
                        && volume.has("secret")) {
                    release.write(volume.requiredAt("/secret/secretName").asText(), directory);
                }
            }
        }
    }

    static Map<String, String> variables(JsonNode container) {
        Map<String, String> variables = new TreeMap<>();
        for (JsonNode variable : container.required("env")) {
            if (variable.has("value")) {
                variables.put(variable.required("name").asText(), expanded(variable.path("value")));
            }
        }
        return variables;
    }

    /** Sets or replaces a variable. */
    public JobPod with(String name, String value) {
        environment.put(name, value);
        return this;
    }

    /** The script reaches the API server with the real {@code openssl s_client}. */
    JobPod overTls() throws IOException, InterruptedException {
        new Openssl(root)
                .run(
                        "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=api"
                                + " -addext subjectAltName=IP:127.0.0.1 -keyout api.key -out api.crt");
        write(ACCOUNT + "/ca.crt", Files.readString(root.resolve("api.crt")));
        return with("API_WITHOUT_TLS", "")
                .with("KUBERNETES_SERVICE_PORT", String.valueOf(api.listenWithTls(root)));
    }

    /** Each wait of the script ends after its first attempt. */
    public JobPod withoutWaiting() {
        return with("JOB_TIMEOUT", "0");
    }

    /**
     * @param address {@code HOST/PORT}, as the scripts name it
     */
    public JobPod route(String address, int localPort) {
        return define("ports[%s]=%d".formatted(address, localPort));
    }

    /** Runs shell code before the script, such as a function in the place of a program. */
    public JobPod define(String code) {
        prelude.append(code).append('\n');
        return this;
    }

    /** Runs the pod, checks its exit code, and returns its log. */
    public String exits(int code) throws IOException, InterruptedException {
        Result result = run();
        assertThat(result.code()).as(result.output()).isEqualTo(code);
        return result.output();
    }

    Result run() throws IOException, InterruptedException {
        Path log = root.resolve("log");
        ProcessBuilder call =
                new ProcessBuilder("bash", options, prelude + script)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile());
        call.environment().clear();
        call.environment().putAll(environment);
        Process shell = call.start();
        process.complete(shell);
        shell.getOutputStream().close();
        try {
            boolean ended = shell.waitFor(limit().toSeconds(), TimeUnit.SECONDS);
            String output = Files.readString(log);
            assertThat(ended).as("the Job has ended; its log: %s", output).isTrue();
            return new Result(shell.exitValue(), output);
        } finally {
            kill();
        }
    }

    /** As the loss of its node would: no trap runs. Any thread may call it. */
    void kill() {
        Process shell = process.join();
        if (shell.isAlive()) {
            List<ProcessHandle> others = shell.descendants().toList();
            shell.destroyForcibly();
            others.forEach(ProcessHandle::destroyForcibly);
        }
    }

    private static Duration limit() {
        return TimeLimit.scaled(LIMIT);
    }

    /** Kubernetes reads $$ as $. */
    private static String expanded(JsonNode text) {
        return text.asText().replace("$$", "$");
    }

    private String moved(String text) {
        return OWN_PATHS.matcher(text).replaceAll(Matcher.quoteReplacement(root.toString()) + "$0");
    }

    private Path write(String path, String content) throws IOException {
        Path file = Path.of(root + path);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, content);
    }
}
