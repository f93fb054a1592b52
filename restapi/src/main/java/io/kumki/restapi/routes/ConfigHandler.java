package io.kumki.restapi.routes;

import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterSettings.StandbyCluster;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.ConfigMask;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.DynamicKeys;
import io.kumki.dcs.cluster.SettingsCheck;
import io.kumki.dcs.cluster.StandbySection;
import io.kumki.dcs.json.ConfigPatch;
import io.kumki.dcs.json.ConfigSize;
import io.kumki.restapi.NodeControl;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.Json;
import io.kumki.restapi.http.LogText;
import io.kumki.restapi.http.Refusal;
import io.kumki.restapi.probes.Probes;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code /config}: reads, patches and replaces the dynamic configuration. Like Patroni, it accepts
 * most mistakes. Values that members won't apply as written are reported in the log and in {@code
 * Warning} headers. A client that may not change it reads it through {@link ConfigMask}.
 */
final class ConfigHandler {

    private static final Logger LOG = LoggerFactory.getLogger(ConfigHandler.class);

    /** Clients limit the size of all headers, often to 8 KB. */
    private static final int MAX_WARNING_CHARS = 2000;

    /**
     * A patch is merged again if another write came first. Agents write the configuration too, and
     * a client can't foresee that.
     */
    private static final int PATCH_TRIES = 5;

    private final NodeView view;
    private final NodeControl control;
    private final ReadBack readBack;

    ConfigHandler(Vertx vertx, NodeView view, NodeControl control) {
        this.view = view;
        this.control = control;
        this.readBack = new ReadBack(vertx, view, control);
    }

    Future<Answer> get(Endpoint.Call call) {
        return call.mayChange()
                .get()
                .compose(trusted ->
                        current()
                                .map(config ->
                                        trusted
                                                ? Answer.json(200, config)
                                                : Answer.json(200, ConfigMask.masked(config))));
    }

    private Future<Map<String, Object>> current() {
        Optional<ClusterView> cached = Probes.of(view).cluster();
        return cached.map(Future::succeededFuture)
                .orElseGet(control::readCluster)
                .map(cluster -> stored(cluster, 502).values());
    }

    /** The request's body, with the stored values in the places of {@code ***}. */
    private static Map<String, @Nullable Object> unmasked(Endpoint.Call call, ClusterView cluster) {
        Map<String, Object> stored =
                cluster.config()
                        .filter(config -> config.tooLarge().isEmpty())
                        .map(DynamicConfig::values)
                        .orElse(Map.of());
        try {
            return ConfigMask.restored(call.body(), stored);
        } catch (IllegalArgumentException e) {
            throw Refusal.text(
                    400, LogText.of(String.valueOf(e.getMessage())) + "; nothing was changed");
        }
    }

    private static final String NO_CONFIG = "the config key is missing or holds no JSON object";

    /**
     * Refuses values that only stand in for the stored ones. A change based on them would erase
     * those.
     */
    private static DynamicConfig stored(ClusterView cluster, int refusalStatus) {
        DynamicConfig config =
                cluster.config().orElseThrow(() -> Refusal.page(refusalStatus, NO_CONFIG));
        if (config.tooLarge().isPresent()) {
            throw Refusal.text(
                    refusalStatus,
                    "the stored dynamic configuration is too large: "
                            + config.tooLarge().get().reason()
                            + ". Make it smaller with \"kumkictl edit-config\", or replace it with PUT /config");
        }
        return config;
    }

    private static boolean holds(ClusterView cluster, Map<String, @Nullable Object> values) {
        return cluster.config()
                .filter(config -> config.tooLarge().isEmpty())
                .filter(config -> ConfigPatch.same(config.values(), values))
                .isPresent();
    }

    Future<Answer> patch(Endpoint.Call call) {
        return patched(call, 1)
                .map(merged -> {
                    control.wake();
                    return written(merged);
                });
    }

    private Future<Map<String, @Nullable Object>> patched(Endpoint.Call call, int tries) {
        return control.readCluster()
                .compose(cluster -> {
                    DynamicConfig config = stored(cluster, 503);
                    Map<String, @Nullable Object> merged =
                            ConfigPatch.apply(config.values(), unmasked(call, cluster));
                    if (ConfigPatch.same(config.values(), merged)) {
                        return Future.succeededFuture(merged);
                    }
                    return checked(cluster, merged)
                            .compose(_ ->
                                    control.writeConfig(
                                            values(merged), OptionalLong.of(config.modRevision())))
                            .compose(outcome ->
                                    switch (outcome) {
                                        case WriteOutcome.Applied _ ->
                                                Future.succeededFuture(merged);
                                        case WriteOutcome.Rejected rejected
                                                when rejected.byEtcd() ->
                                                throw notWritten(rejected);
                                        case WriteOutcome.Rejected _ when tries < PATCH_TRIES ->
                                                patched(call, tries + 1);
                                        case WriteOutcome.Rejected _ ->
                                                throw Refusal.page(
                                                        409,
                                                        "the configuration was not changed because other clients keep changing it; send the patch again");
                                        case WriteOutcome.Unknown _ -> throw unknown();
                                    });
                });
    }

    Future<Answer> put(Endpoint.Call call) {
        return control.readCluster()
                .compose(cluster -> {
                    Map<String, @Nullable Object> body = unmasked(call, cluster);
                    if (holds(cluster, body)) {
                        return Future.succeededFuture(body);
                    }
                    return checked(cluster, body)
                            .compose(_ -> control.writeConfig(values(body), OptionalLong.empty()))
                            .compose(outcome -> replaced(body, outcome));
                })
                .map(ConfigHandler::written);
    }

    private Future<Map<String, @Nullable Object>> replaced(
            Map<String, @Nullable Object> body, WriteOutcome outcome) {
        if (outcome instanceof WriteOutcome.Rejected rejected) {
            throw notWritten(rejected);
        }
        return readBack.applied(outcome, cluster -> holds(cluster, body))
                .compose(applied ->
                        applied ? Future.succeededFuture(body) : Future.failedFuture(unknown()));
    }

    private static Refusal notWritten(WriteOutcome.Rejected rejected) {
        return Refusal.page(
                502, "the configuration could not be written (" + rejected.reason() + ")");
    }

    private static Refusal unknown() {
        return Refusal.text(
                503,
                "etcd didn't confirm the write, so the configuration may have been"
                        + " changed; read it before you try again");
    }

    /**
     * Refuses a configuration that is too large, or has a wrong value for the sites. Also refuses a
     * {@code standby_cluster} that is malformed, would lose data, or can't be followed. An agent
     * that ignored a malformed one would promote its server. A mistake that is already stored
     * doesn't block other changes.
     */
    private Future<Void> checked(
            ClusterView cluster, Map<String, ? extends @Nullable Object> fresh) {
        sizeProblem(fresh)
                .ifPresent(problem -> {
                    throw Refusal.text(
                            413,
                            "the dynamic configuration would be too large: "
                                    + problem
                                    + "; nothing was changed");
                });
        Map<String, ? extends @Nullable Object> old =
                cluster.config().map(DynamicConfig::values).orElse(Map.of());
        SettingsCheck.refusal(old, fresh)
                .ifPresent(why -> {
                    throw Refusal.text(400, LogText.of(why) + "; nothing was changed");
                });
        if (Objects.equals(old.get(StandbySection.KEY), fresh.get(StandbySection.KEY))) {
            return Future.succeededFuture();
        }
        StandbySection.mistake(fresh)
                .ifPresent(mistake -> {
                    throw Refusal.text(
                            400,
                            mistake.text()
                                    + ": nothing was changed; to let this cluster take writes, set standby_cluster"
                                    + " to null");
                });
        Optional<StandbyCluster> remote = ClusterSettings.of(fresh).standbyCluster();
        boolean moves =
                remote.flatMap(StandbyCluster::address).isPresent()
                        && !remote.flatMap(StandbyCluster::address)
                                .equals(
                                        ClusterSettings.of(old)
                                                .standbyCluster()
                                                .flatMap(StandbyCluster::address));
        return moves
                ? control.check(remote.get(), cluster).map(ConfigHandler::unlessRefused)
                : Future.succeededFuture();
    }

    /** A number such as 1e999 is read as infinite, which can't be written as JSON. */
    private static Optional<String> sizeProblem(Map<String, ? extends @Nullable Object> fresh) {
        try {
            return ConfigSize.problem(fresh);
        } catch (IllegalArgumentException e) {
            throw Refusal.text(400, e.getMessage() + ": correct the value; nothing was changed");
        }
    }

    private static @Nullable Void unlessRefused(NodeControl.RemoteCheck check) {
        return switch (check) {
            case NodeControl.RemoteCheck.Fine() -> null;
            case NodeControl.RemoteCheck.AsksFirst(String why) ->
                    throw Refusal.text(StandbySection.ASKS_FIRST, why + "; nothing was changed");
            case NodeControl.RemoteCheck.Impossible(String why) ->
                    throw Refusal.text(412, why + "; nothing was changed");
        };
    }

    private static Answer written(Map<String, @Nullable Object> config) {
        List<String> findings = new ArrayList<>(SettingsCheck.findings(config));
        findings.addAll(DynamicKeys.unknown(config));
        if (findings.isEmpty()) {
            return Answer.json(200, config);
        }
        String text = String.join("; ", findings);
        LOG.atWarn()
                .addKeyValue("reason", LogText.of(text))
                .log("the dynamic configuration has values that members won't apply as written");
        return new Answer.Document(
                200, Answer.JSON, Json.write(config), Map.of("Warning", warning(text)));
    }

    /** Code 299 is a miscellaneous persistent warning. */
    private static String warning(String text) {
        String printable = text.replaceAll("[^ -~]|[\"\\\\]", "?");
        return "299 - \""
                + printable.substring(0, Math.min(printable.length(), MAX_WARNING_CHARS))
                + "\"";
    }

    /** The maps may hold JSON nulls, although their declared type doesn't allow that. */
    @SuppressWarnings("NullAway")
    private static Map<String, Object> values(Map<String, @Nullable Object> object) {
        return object;
    }
}
