package io.kumki.ctl.install.wayout;

import io.kumki.config.HostPort;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.ServerAddress;
import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The ports on which the cluster's other machines would answer. */
final class OtherMachines {
    enum Service {
        agent,
        PostgreSQL,
        etcd
    }

    private record Port(String machine, Service service, HostPort address) {}

    private static final Duration LIMIT = Duration.ofSeconds(3);
    private final Set<Port> ports = new LinkedHashSet<>();

    /**
     * @param members from etcd, which also has those that were added after this machine's last
     *     bundle
     */
    OtherMachines(MemberName self, Optional<Layout> layout, Collection<Member> members) {
        for (Machine machine : layout.map(Layout::machines).orElse(List.of())) {
            add(machine.name(), Service.agent, machine.address(), Machine.REST_PORT);
            add(machine.name(), Service.PostgreSQL, machine.address(), Machine.POSTGRES_PORT);
        }
        for (Machine machine : layout.map(Layout::etcdMachines).orElse(List.of())) {
            add(machine.name(), Service.etcd, machine.address(), Machine.ETCD_PORT);
        }
        for (Member member : members) {
            String name = member.name().value();
            member.addresses()
                    .apiUrl()
                    .flatMap(url -> HostPort.parse(url.replaceFirst("^\\w+://([^/]*).*", "$1")))
                    .ifPresent(api -> add(name, Service.agent, api.host(), api.port()));
            ServerAddress.of(member)
                    .ifPresent(
                            server -> add(name, Service.PostgreSQL, server.host(), server.port()));
        }
        ports.removeIf(port -> port.machine().equals(self.value()));
    }

    private void add(String machine, Service service, String host, int port) {
        ports.add(new Port(machine, service, new HostPort(host, port)));
    }

    List<String> names() {
        return ports.stream().map(Port::machine).distinct().toList();
    }

    /** Asks all ports at once, because a dead machine takes the whole time limit. */
    void requireSilent(Set<Service> services, String remedy) {
        Set<String> answers = new ConcurrentSkipListSet<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Port port : ports) {
                threads.execute(() -> {
                    if (services.contains(port.service()) && port.address().answers(LIMIT)) {
                        answers.add(port.machine() + " (" + port.service() + ")");
                    }
                });
            }
        }
        if (!answers.isEmpty()) {
            throw new CtlException(
                    "other machines answer: %s. %s".formatted(String.join(", ", answers), remedy));
        }
    }
}
