package io.kumki.ctl.members;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.kumki.ctl.output.Column;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.output.OutputFormat.Missing;
import io.kumki.ctl.output.Table;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.Groups;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.dcs.cluster.Member;
import io.kumki.health.Parallel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The members' poolers, with a row for each port. etcd doesn't have their counts, so the members
 * are asked.
 */
public final class PoolerTable {

    /** A dead member must not delay the list for long. */
    private static final Duration LIMIT = Duration.ofSeconds(2);

    private static final List<Column> COLUMNS =
            List.of(
                    Column.left("Member"),
                    Column.right("Port"),
                    Column.left("State"),
                    Column.left("Leads to"),
                    Column.right("Pools"),
                    Column.right("Clients"),
                    Column.right("Waiting"),
                    Column.right("Servers"));

    private PoolerTable() {}

    /** Whether the local configuration or the image's variable turns a pooler on. */
    public static boolean configured(Session session) {
        return Optional.ofNullable(session.surroundings().environment().get("PGBOUNCER_ENABLED"))
                .or(() -> session.config().value("pgbouncer.enabled"))
                .flatMap(LenientValues::bool)
                .orElse(false);
    }

    /** The drawn table has the problems below it. */
    public static String format(Session session, Groups groups, OutputFormat format) {
        MemberApi api = session.api();
        List<Member> members =
                groups.views().values().stream()
                        .flatMap(view -> view.members().values().stream())
                        .toList();
        List<List<Object>> rows = new ArrayList<>();
        StringBuilder problems = new StringBuilder();
        Parallel.ask(members, member -> status(api, member))
                .forEach((member, status) -> {
                    String name = member.name().value();
                    JsonNode pooler = status.path("pooler");
                    if (!pooler.has("primary")) {
                        rows.add(
                                List.of(
                                        name,
                                        "",
                                        status.has("state") ? "off" : "unknown",
                                        "",
                                        "",
                                        "",
                                        "",
                                        ""));
                    }
                    Stream.of("primary", "standby")
                            .filter(pooler::has)
                            .forEach(port -> rows.add(row(name, pooler.path(port))));
                    pooler.path("problems")
                            .forEach(problem ->
                                    problems.append("\n ")
                                            .append(name)
                                            .append(": ")
                                            .append(problem.asText()));
                });
        return format.format("Poolers", new Table(COLUMNS, rows), Missing.LEAVE_OUT)
                + (format == OutputFormat.pretty ? problems : "");
    }

    private static List<Object> row(String member, JsonNode port) {
        return List.of(
                member,
                port.path("port").asLong(),
                port.path("state").asText(),
                port.path("target").asText(),
                port.path("pools").asLong(),
                port.path("clients").asLong(),
                port.path("waiting").asLong(),
                port.path("servers").asLong());
    }

    private static JsonNode status(MemberApi api, Member member) {
        try {
            return api.send(member, "GET", "patroni", null, LIMIT).json();
        } catch (ApiUnreachableException _) {
            return MissingNode.getInstance(); // the table shows it as unknown
        }
    }
}
