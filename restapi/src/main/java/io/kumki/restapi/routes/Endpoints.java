package io.kumki.restapi.routes;

import io.kumki.restapi.NodeControl;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.documents.StatusBody;
import io.kumki.restapi.events.EventStreams;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.Endpoint.Body;
import io.kumki.restapi.http.Endpoint.Load;
import io.kumki.restapi.http.Endpoint.Protection;
import io.kumki.restapi.metrics.RestMeter;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.InstantSource;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;

/** The table of endpoints. */
public final class Endpoints {

    /** By method and first path segment, such as {@code GET config}. */
    private final Map<String, Endpoint> table = new LinkedHashMap<>();

    private final StatusBody body = new StatusBody();

    public Endpoints(
            Vertx vertx,
            NodeView view,
            NodeControl control,
            InstantSource clock,
            RestMeter meter,
            EventStreams streams) {

        ReadHandler read = new ReadHandler(vertx, view, control, meter, body);
        table.put("GET liveness", Endpoint.open(read::liveness));
        table.put("GET readiness", Endpoint.open(read::readiness));
        table.put("GET patroni", Endpoint.open(read::status));
        table.put("GET cluster", Endpoint.open(read::cluster).counted());
        table.put("GET history", Endpoint.open(read::history).counted());
        table.put("GET decisions", Endpoint.open(read::decisions));
        table.put("GET events", Endpoint.open(streams::subscribe));
        table.put("GET metrics", Endpoint.open(read::metrics));
        Answer document = openApi();
        table.put("GET openapi.yaml", Endpoint.open(_ -> Future.succeededFuture(document)));

        // callers share one check, so readers can't use up the places of commands
        VerdictHandler verdict = new VerdictHandler(view);
        table.put("GET verdict", Endpoint.open(verdict::verdict));
        table.put("GET facts", Endpoint.unsafe(Body.NONE, verdict::facts).uncounted());

        ConfigHandler config = new ConfigHandler(vertx, view, control);
        table.put("GET config", Endpoint.open(config::get).counted());
        table.put("PATCH config", Endpoint.unsafe(Body.REQUIRED, config::patch));
        table.put("PUT config", Endpoint.unsafe(Body.REQUIRED, config::put));

        FailoverHandler failover = new FailoverHandler(vertx, view, control, clock);
        table.put("POST switchover", Endpoint.unsafe(Body.REQUIRED, failover::switchover));
        table.put("DELETE switchover", Endpoint.unsafe(Body.NONE, failover::deleteSwitchover));
        table.put("POST failover", Endpoint.unsafe(Body.REQUIRED, failover::failover));

        RestartHandler restart = new RestartHandler(view, control, clock);
        table.put("POST restart", Endpoint.unsafe(Body.OPTIONAL, restart::post));
        table.put("DELETE restart", Endpoint.unsafe(Body.NONE, restart::delete));
        table.put(
                "GET transactions",
                Endpoint.unsafe(Body.NONE, new TransactionsHandler(control)::get));

        BackupHandler backup = new BackupHandler(control);
        table.put("GET backup", Endpoint.unsafe(Body.NONE, backup::overview).uncounted());
        table.put("POST backup", Endpoint.unsafe(Body.OPTIONAL, backup::run));
        // these limit themselves, so that a repository that hangs can't block a failover
        table.put("GET backups", Endpoint.unsafe(Body.NONE, backup::list).uncounted());
        table.put("POST checkbackup", Endpoint.unsafe(Body.NONE, backup::check).uncounted());
        table.put("GET verifybackup", Endpoint.unsafe(Body.NONE, backup::verification).uncounted());
        table.put("POST verifybackup", Endpoint.unsafe(Body.NONE, backup::verify));
        table.put("DELETE verifybackup", Endpoint.unsafe(Body.NONE, backup::cancelVerification));

        DumpHandler dump = new DumpHandler(view);
        table.put("GET dumps", Endpoint.unsafe(Body.NONE, dump::list).uncounted());
        table.put("GET dump", Endpoint.unsafe(Body.NONE, dump::request).uncounted());
        table.put("POST dump", Endpoint.unsafe(Body.OPTIONAL, dump::run));
        table.put("POST loaddump", Endpoint.unsafe(Body.REQUIRED, dump::load));

        ProcedureHandler procedure = new ProcedureHandler(control, clock);
        table.put("GET procedure", Endpoint.unsafe(Body.NONE, procedure::get));
        table.put("POST procedure", Endpoint.unsafe(Body.REQUIRED, procedure::check));
        table.put("PATCH procedure", Endpoint.unsafe(Body.REQUIRED, procedure::start));
        table.put("DELETE procedure", Endpoint.unsafe(Body.NONE, procedure::cancel));
        table.put("GET upgradefiles", Endpoint.unsafe(Body.NONE, procedure::upgradeFiles));

        RestoreHandler restore = new RestoreHandler(control, clock);
        table.put("GET restore", Endpoint.unsafe(Body.NONE, restore::get));
        table.put("POST restore", Endpoint.unsafe(Body.REQUIRED, restore::check));
        table.put("PATCH restore", Endpoint.unsafe(Body.REQUIRED, restore::advance));
        table.put("DELETE restore", Endpoint.unsafe(Body.NONE, restore::cancel));
        table.put("GET restorepoints", Endpoint.unsafe(Body.NONE, restore::points));
        table.put("POST restorepoints", Endpoint.unsafe(Body.NONE, restore::createPoint));

        NodeHandler node = new NodeHandler(view, control);
        table.put("POST reinitialize", Endpoint.unsafe(Body.OPTIONAL, node::reinitialize));
        table.put("POST reload", Endpoint.unsafe(Body.NONE, node::reload).uncounted());
        table.put("POST sigterm", Endpoint.unsafe(Body.NONE, node::sigterm).uncounted());
        table.put("POST citus", Endpoint.unsafe(Body.REQUIRED, node::citusEvent).uncounted());
        table.put("POST mpp", Endpoint.unsafe(Body.REQUIRED, node::citusEvent).uncounted());
        table.put(
                "POST pooler",
                Endpoint.unsafe(Body.REQUIRED, new PoolerHandler(view)::post).uncounted());
        table.put("GET failsafe", Endpoint.open(node::failsafeMembers));
        table.put(
                "POST failsafe",
                new Endpoint(
                        Protection.FAILSAFE,
                        Body.REQUIRED,
                        Load.MEMORY, // never refused for load: the leader depends on the answer
                        node::failsafeOff,
                        node::failsafe));
    }

    /** The OpenAPI description. Tests compare it with the routes and answers. */
    private static Answer openApi() {
        return new Answer.Document(
                200, "application/yaml", Buffer.buffer(Resources.read("openapi.yaml")), Map.of());
    }

    /** The cached document that health checks and {@code /patroni} share. */
    public StatusBody body() {
        return body;
    }

    /** Methods and first path segments, such as {@code GET config}. */
    Set<String> routes() {
        return Collections.unmodifiableSet(table.keySet());
    }

    public Endpoint get(String route) {
        return Objects.requireNonNull(table.get(route), route);
    }

    public void forEach(BiConsumer<String, Endpoint> action) {
        table.forEach(action);
    }
}
