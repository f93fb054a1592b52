package io.kumki.agent.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A host with one of the three members of the etcd cluster. */
final class ChaosEtcd {

    static final List<String> NAMES = List.of("e1", "e2", "e3");

    private static final ObjectMapper JSON = new ObjectMapper();

    final String name;
    private final List<String> all;
    private final Hosts hosts;
    private final Path home;
    private @Nullable Process process;

    ChaosEtcd(String name, List<String> all, Hosts hosts, Path home) {
        this.all = all;
        this.name = name;
        this.hosts = hosts;
        this.home = home;
    }

    void start() {
        if (process != null && process.isAlive()) {
            return;
        }
        String address = "http://" + Hosts.address(name);
        String members =
                String.join(
                        ",",
                        all.stream()
                                .map(e -> e + "=http://" + Hosts.address(e) + ":2380")
                                .toList());
        process =
                hosts.start(
                        name,
                        home,
                        home.resolve("logs/" + name + "-etcd.log"),
                        List.of(
                                "etcd",
                                "--name=" + name,
                                "--data-dir=" + home.resolve(name + "-data"),
                                "--listen-peer-urls=" + address + ":2380",
                                "--initial-advertise-peer-urls=" + address + ":2380",
                                "--listen-client-urls=" + address + ":2379",
                                "--advertise-client-urls=" + address + ":2379",
                                "--initial-cluster=" + members,
                                "--initial-cluster-state=new",
                                "--pre-vote=" + !all.equals(NAMES),
                                "--logger=zap"));
    }

    Optional<Long> pid() {
        return Optional.ofNullable(process).filter(Process::isAlive).map(Process::pid);
    }

    boolean leads() {
        return metrics().contains("etcd_server_is_leader 1");
    }

    boolean hasLeader() {
        return metrics().contains("etcd_server_has_leader 1");
    }

    private String metrics() {
        return ChaosNode.get(
                        "http://" + Hosts.address(name) + ":2379/metrics", Duration.ofSeconds(1))
                .map(HttpResponse::body)
                .orElse("");
    }

    /** A call to etcd's JSON gateway; empty if it fails. */
    Optional<JsonNode> call(String path, String json) {
        return ChaosNode.send(
                        HttpRequest.newBuilder(
                                        URI.create(
                                                "http://"
                                                        + Hosts.address(name)
                                                        + ":2379/v3/"
                                                        + path))
                                .timeout(Duration.ofSeconds(2))
                                .POST(HttpRequest.BodyPublishers.ofString(json))
                                .build())
                .filter(answer -> answer.statusCode() == 200)
                .map(answer -> parse(answer.body()));
    }

    static JsonNode parse(String json) {
        try {
            return JSON.readTree(json);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Asks this leader of etcd to hand over. */
    void handOverTo(ChaosEtcd next) {
        next.call("maintenance/status", "{}")
                .map(status -> status.path("header").path("member_id"))
                .ifPresent(id ->
                        call("maintenance/transfer-leadership", "{\"targetID\": " + id + "}"));
    }
}
