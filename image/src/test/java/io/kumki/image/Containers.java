package io.kumki.image;

import static io.kumki.image.Docker.docker;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** The containers of one test, in a closed network. A volume with the same name is removed too. */
final class Containers implements BeforeEachCallback, AfterEachCallback {

    private final String name;
    private final List<String> started = new ArrayList<>();

    Containers(String name) {
        this.name = name;
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        Docker.assumeEngine();
        docker("network", "create", "--internal", name);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        if (!Docker.RUN.isEmpty()) {
            started.forEach(Docker::remove);
            docker("volume", "rm", "-f", name);
            docker("network", "rm", name);
        }
    }

    void startEtcd() {
        start(
                "etcd",
                Docker.TOOLS
                        + " etcd --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://etcd:2379");
    }

    String run(String host, String options, String variables, String arguments) {
        return start(
                host,
                options
                        + " -e "
                        + variables.strip().replace(" ", " -e ")
                        + " "
                        + Docker.IMAGE
                        + arguments);
    }

    String start(String host, String words) {
        String container = name + "-" + host;
        started.add(container);
        docker(
                "run -d --name %s --network %s --hostname %3$s --network-alias %3$s %4$s"
                        .formatted(container, name, host, words)
                        .split(" ", -1));
        return container;
    }

    static String healthy(String node) {
        until(
                node,
                "a healthy " + node,
                () ->
                        Docker.tryDocker("exec", node, "healthcheck.sh", "postgresql").exitCode()
                                == 0);
        return node;
    }

    static void until(String node, String what, Callable<Boolean> condition) {
        Await.until(what, Duration.ofSeconds(90), condition, () -> docker("logs", node));
    }

    /** The log of a container that must fail. */
    static String ended(String node) {
        assertThat(docker("wait", node)).isEqualTo("1");
        return docker("logs", node);
    }

    static String sql(String node, String database, String statement) {
        return docker("exec", node, "psql", "-XAt", "-d", database, "-c", statement);
    }
}
