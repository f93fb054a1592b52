package io.kumki.ctl.install.system;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.ctl.setup.Credentials;
import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.MachineBundle;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads and changes the list of etcd's servers with {@code etcdctl}.
 *
 * @param tls the directory of the bundle's certificates
 */
public record EtcdServers(MachineBundle bundle, Path tls) {

    /** etcd refuses a change until its servers have been connected for a few seconds. */
    private static final Duration SETTLING = Duration.ofSeconds(30);

    /**
     * The machines that etcd waits for. It may have fewer servers than the bundle, as after {@code
     * kumkictl survive}.
     */
    public List<String> missingForQuorum(Predicate<Machine> starting) {
        Layout layout = bundle.cluster().layout();
        List<String> missing = Ports.missingForQuorum(layout, starting);
        return missing.isEmpty()
                        || layout.etcdMachines().stream()
                                .anyMatch(server ->
                                        !missing.contains(server.name())
                                                && isHealthy(server.etcdUrl()))
                ? List.of()
                : missing;
    }

    public EtcdStart plan() {
        return EtcdStart.beside(
                listed(),
                bundle.cluster().layout(),
                bundle.machine(),
                server -> server.clientUrl().filter(this::isHealthy).isPresent());
    }

    private List<EtcdStart.Server> listed() {
        return members().map(EtcdServers::server).toList();
    }

    private Stream<JsonNode> members() {
        LocalProgram list = onOthers("member", "list", "--write-out=json");
        if (!list.succeeded()) {
            throw new CtlException("can't read the list of etcd's servers: " + list.lastError());
        }
        return list.json().path("members").valueStream();
    }

    private static EtcdStart.Server server(JsonNode member) {
        return new EtcdStart.Server(
                member.path("ID").bigIntegerValue().toString(16),
                member.path("name").asText(),
                member.path("peerURLs").path(0).asText(),
                Optional.ofNullable(member.path("clientURLs").path(0).textValue()));
    }

    public boolean isHealthy(String url) {
        return etcdctl(url, "endpoint", "health").succeeded();
    }

    public void prepare(EtcdStart start, Session session) {
        start.removes()
                .ifPresent(old ->
                        change(
                                session,
                                () ->
                                        listed().stream()
                                                .noneMatch(server -> server.id().equals(old.id())),
                                "member",
                                "remove",
                                old.id()));
        if (start.adds()) {
            change(
                    session,
                    () ->
                            listed().stream()
                                    .anyMatch(server ->
                                            server.peerUrl().equals(bundle.machine().peerUrl())),
                    "member",
                    "add",
                    bundle.machine().name(),
                    "--peer-urls=" + bundle.machine().peerUrl(),
                    "--learner=" + start.learns());
        }
    }

    /** Gives this machine's server a vote, if it is a learner. It must have caught up. */
    public void promote(Session session) {
        learner()
                .ifPresent(own ->
                        change(session, () -> learner().isEmpty(), "member", "promote", own.id()));
    }

    private Optional<EtcdStart.Server> learner() {
        return members()
                .filter(member -> member.path("isLearner").asBoolean())
                .map(EtcdServers::server)
                .filter(server -> server.peerUrl().equals(bundle.machine().peerUrl()))
                .findFirst();
    }

    /** A try whose answer was lost may have made the change. etcd then refuses all later ones. */
    private void change(Session session, BooleanSupplier isMade, String... words) {
        Optional<String> failure =
                Waiting.until(
                        session,
                        SETTLING,
                        () ->
                                Optional.of(onOthers(words))
                                        .filter(result -> !result.succeeded())
                                        .map(LocalProgram::lastError));
        if (failure.isPresent() && !isMade.getAsBoolean()) {
            throw new CtlException(
                    "etcdctl "
                            + String.join(" ", words)
                            + " failed ("
                            + failure.get()
                            + "). Check etcd, and run this command again");
        }
    }

    private LocalProgram onOthers(String... words) {
        return etcdctl(
                bundle.otherEtcdMachines().stream()
                        .map(Machine::etcdUrl)
                        .collect(Collectors.joining(",")),
                words);
    }

    public LocalProgram etcdctl(String urls, String... words) {
        Credentials.Names names = Credentials.Names.ETCD;
        return LocalProgram.run(
                Map.of(),
                Stream.concat(
                                Stream.of(
                                        "etcdctl",
                                        "--endpoints=" + urls,
                                        "--cacert=" + tls.resolve(names.authorities()),
                                        "--cert=" + tls.resolve(names.certificate()),
                                        "--key=" + tls.resolve(names.key())),
                                Stream.of(words))
                        .toList());
    }
}
