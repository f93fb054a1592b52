package io.kumki.agent.settings;

import io.kumki.agent.config.BootstrapConfig;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PasswordPair;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.agent.config.source.DynamicConfigCache;
import io.kumki.agent.node.ConfigurationSource;
import io.kumki.agent.postgres.settings.AdoptedParameters;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.config.HostPort;
import io.kumki.dcs.cluster.ApiToken;
import io.kumki.dcs.cluster.ClusterSetting;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.StandbySection;
import io.kumki.dcs.cluster.UrlPlace;
import io.kumki.ha.history.RemoteSource;
import io.kumki.ha.model.Self;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The local configuration under the dynamic one in force; used on the loop's context. */
public final class AgentConfiguration implements ConfigurationSource {

    private static final Logger LOG = LoggerFactory.getLogger(AgentConfiguration.class);

    /**
     * A working disk has the copy before the next operation begins. One that hangs delays the loop
     * once.
     */
    private static final Duration COPY_WAIT = Duration.ofMillis(200);

    private static final int TOKEN_BYTES = 16;

    private final ApiToken token = newToken();
    private final DynamicConfigCache cache;
    private final boolean startedFromCache;
    private final Optional<Site> site;
    private final WorkingAddress address;
    private PostgresConfig.Listen listenOfSelf;
    private String apiUrl;
    private NodeConfig node;
    private volatile EffectiveConfig effective;
    private Map<String, ? extends @Nullable Object> dynamic;
    private volatile List<Credentials> checkedRoles = List.of();
    private final AtomicBoolean cacheIsDue = new AtomicBoolean();
    private final PeriodicWork copies =
            new PeriodicWork(
                    Background.platform("dynamic-configuration"),
                    LOG,
                    "the copy of the dynamic configuration could not be written");
    private boolean confirmed;
    private boolean newcomer;
    private Optional<ClusterSettings> recovered = Optional.empty();
    private Consumer<PostgresConfig> onPostgres = _ -> {};
    private @Nullable Self self;
    private List<String> slotProblems = List.of();

    /**
     * @param apiUrl where the other members reach this node's REST API
     * @throws RefusedConfigException if neither the cached copy nor {@code bootstrap.dcs} can be
     *     used
     */
    public AgentConfiguration(NodeConfig node, String apiUrl) throws RefusedConfigException {
        this.node = node;
        this.site = node.site();
        this.apiUrl = apiUrl;
        EffectiveConfig first = EffectiveConfig.merge(node, Map.of());
        this.cache = new DynamicConfigCache(first.postgres().files().dataDir());
        Optional<Map<String, @Nullable Object>> cached = cached();
        this.startedFromCache = cached.isPresent();
        this.dynamic =
                cached.isPresent()
                        ? cached.get()
                        : AdoptedParameters.addTo(node.bootstrap().dcs(), first.postgres());
        this.effective = EffectiveConfig.merge(node, dynamic);
        this.listenOfSelf = effective.postgres().listen();
        this.address = new WorkingAddress(listenOfSelf);
        warn(effective, List.of());
        warnOfBootstrap();
    }

    private static ApiToken newToken() {
        byte[] bytes = new byte[TOKEN_BYTES];
        new SecureRandom().nextBytes(bytes);
        return new ApiToken(HexFormat.of().formatHex(bytes));
    }

    /** The token that this agent publishes until it ends. */
    public ApiToken token() {
        return token;
    }

    /** Where the other members reach the REST API from now on. */
    public void advertise(String url) {
        apiUrl = url;
        self = null;
    }

    /** Notes that the data has never belonged to a cluster. */
    public void dataIsNewToClusters() {
        newcomer = true;
        self = null;
    }

    /** Reports each new effective {@code postgresql} section. */
    public void onPostgresChange(Consumer<PostgresConfig> listener) {
        this.onPostgres = listener;
    }

    private Optional<Map<String, @Nullable Object>> cached() {
        try {
            return cache.read().filter(values -> !values.isEmpty());
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("the cached dynamic configuration is ignored");
            return Optional.empty();
        }
    }

    /**
     * The cluster's last configuration, at start. Empty without a copy, because {@code
     * bootstrap.dcs} may differ from it in every key.
     */
    public Map<String, Object> previousDynamicConfig() {
        return startedFromCache ? ownDynamicConfig() : Map.of();
    }

    public PostgresConfig postgres() {
        PostgresConfig configured = effective.postgres();
        List<Credentials> checked = checkedRoles;
        return checked.isEmpty()
                ? configured
                : configured.withRoles(role ->
                        checked.stream()
                                .filter(found ->
                                        found.using(PasswordPair.InForce.UNKNOWN).equals(role))
                                .findFirst()
                                .orElse(role));
    }

    /** Like {@link #postgres}, with the addresses that work until the server restarts. */
    public PostgresConfig runningPostgres() {
        return postgres().withListen(address.inForce());
    }

    /** Notices where a server that has started listens. It blocks, and any thread may call it. */
    public void lookAtServer(Path dataDir) {
        address.look(dataDir);
    }

    /** Takes over the address in the previous agent's key. Call {@link #lookAtServer} first. */
    public void continueFrom(Member stored) {
        stored.addresses()
                .connUrl()
                .flatMap(UrlPlace::parse)
                .map(place -> new HostPort(place.host(), place.port().orElse(5432)))
                .ifPresent(address::inherit);
    }

    /** Takes over which of their two passwords these roles have. */
    public void usePasswords(List<Credentials> roles) {
        checkedRoles = List.copyOf(roles);
        if (confirmed) {
            onPostgres.accept(postgres());
        }
    }

    @Override
    public Self self(boolean canRewind) {
        PostgresConfig.Listen listen = address.inForce();
        if (self == null
                || self.rejoin().canRewind() != canRewind
                || !listen.equals(listenOfSelf)) {
            listenOfSelf = listen;
            self = build(canRewind, listen);
        }
        return self;
    }

    private Self build(boolean canRewind, PostgresConfig.Listen listen) {
        PostgresConfig postgres = effective.postgres();
        Member.Addresses addresses =
                new Member.Addresses(
                        Optional.of(listen.url()),
                        Optional.of(apiUrl),
                        listen.proxyAddress()
                                .map(proxy -> "postgres://" + proxy + "/" + listen.database()),
                        Optional.of(token));
        Self own =
                new Self(
                                new MemberName(node.name()),
                                addresses,
                                node.tags(),
                                node.bootstrap().present() && remoteMistake(node).isEmpty(),
                                postgres.clonesWithoutSource(),
                                new Self.RejoinPolicy(
                                        canRewind && postgres.rejoin().usePgRewind(),
                                        postgres.rejoin().removeDataDirectoryOnRewindFailure(),
                                        postgres.rejoin().removeDataDirectoryOnDivergedTimelines()),
                                slots(),
                                Optional.empty(),
                                Optional.empty(),
                                false,
                                Optional.empty(),
                                "CLUSTER",
                                Optional.empty(),
                                false,
                                node.citus().isPresent(),
                                node.standalone())
                        .withSite(site)
                        .withNewcomer(newcomer)
                        .inCluster(
                                node.scope()
                                        + node.citus()
                                                .map(citus -> " --group " + citus.group())
                                                .orElse(""));
        return node.bootstrap().present() && !node.bootstrap().method().equals("initdb")
                ? own.withCustomBootstrap()
                : own;
    }

    private Self.SlotPolicy slots() {
        SlotDefinitions.Read read = SlotDefinitions.read(dynamic, effective.postgres().useSlots());
        if (!read.problems().equals(slotProblems)) {
            slotProblems = read.problems();
            slotProblems.forEach(problem ->
                    LOG.atError()
                            .addKeyValue("problem", problem)
                            .log("mistake in the slots of the dynamic configuration"));
        }
        return read.policy();
    }

    @Override
    public BootstrapConfig bootstrap() {
        return node.bootstrap();
    }

    @Override
    public ClusterSettings initialSettings() {
        return effective.settings();
    }

    @Override
    public ClusterSettings accept(DynamicConfig config, boolean ours) {
        if (config.unusable().isPresent()) {
            return effective.settings(); // the agent ends, and must leave no copy
        }
        take(node, config.values(), ours);
        confirmed &= ours; // the server must get what it has missed
        if (ours && !confirmed) {
            // a server that ran before us may have been started with other settings
            confirmed = true;
            onPostgres.accept(postgres());
        }
        return effective.settings();
    }

    /**
     * Takes over a backup's dynamic configuration, which the new leader then writes to the store.
     */
    public void recover(Map<String, @Nullable Object> values) {
        take(node, withLastAcceptedValues(values), false);
        recovered = Optional.of(effective.settings());
        take(node, values, false);
    }

    @Override
    public Optional<ClusterSettings> recoveredSettings() {
        return recovered;
    }

    /** Takes over a new local configuration, as on SIGHUP. */
    public void reload(NodeConfig fresh) {
        if (!fresh.site().equals(site)) {
            LOG.atWarn()
                    .addKeyValue("inForce", site.map(Site::value).orElse("none"))
                    .addKeyValue("configured", fresh.site().map(Site::value).orElse("none"))
                    .log("a change of site needs a restart of the agent, so the old one stays");
        }
        take(fresh, dynamic, true);
        warnOfBootstrap();
    }

    private void take(
            NodeConfig local, Map<String, ? extends @Nullable Object> written, boolean ours) {
        Map<String, ? extends @Nullable Object> values = withUsableRemote(written);
        EffectiveConfig fresh;
        try {
            fresh = EffectiveConfig.merge(local, values);
            node = local;
            dynamic = values;
        } catch (RefusedConfigException e) {
            LOG.atError().addKeyValue("error", e.getMessage()).log("configuration refused");
            dynamic = withLastAcceptedValues(values);
            fresh = accepted(node, dynamic);
        }
        self = null;
        if (ours) { // an emptied etcd must not be filled with another cluster's settings
            cacheIsDue.set(true);
        }
        boolean postgresChanged = !fresh.postgres().equals(effective.postgres());
        boolean changed = !fresh.equals(effective);
        List<String> before = effective.warnings();
        effective = fresh;
        address.configure(fresh.postgres().listen());
        if (changed) {
            warn(fresh, before);
        }
        if (ours && postgresChanged) {
            onPostgres.accept(postgres());
        }
    }

    /**
     * A typing error in {@code standby_cluster} must neither promote a site nor send it elsewhere:
     * the section in force stays.
     */
    private Map<String, ? extends @Nullable Object> withUsableRemote(
            Map<String, ? extends @Nullable Object> written) {
        Object inForce = dynamic.get(StandbySection.KEY);
        Optional<StandbySection.Mistake> mistake =
                Objects.equals(written.get(StandbySection.KEY), inForce)
                        ? Optional.empty()
                        : StandbySection.mistake(written);
        if (mistake.isEmpty()) {
            return written;
        }
        LOG.atError()
                .addKeyValue("mistake", mistake.get().text())
                .addKeyValue("inForce", inForce == null ? "none" : inForce)
                .log(
                        "standby_cluster is invalid, so its previous value stays in force; correct it, or"
                                + " remove it to let this cluster take writes");
        Map<String, @Nullable Object> usable = new LinkedHashMap<>(written);
        usable.remove(StandbySection.KEY);
        if (inForce != null) {
            usable.put(StandbySection.KEY, inForce);
        }
        return usable;
    }

    private static Optional<StandbySection.Mistake> remoteMistake(NodeConfig node) {
        return StandbySection.mistake(node.bootstrap().dcs());
    }

    private void warnOfBootstrap() {
        remoteMistake(node)
                .ifPresent(mistake ->
                        LOG.atError()
                                .addKeyValue("mistake", mistake.text())
                                .log(
                                        "standby_cluster in bootstrap.dcs can't be used, so this member creates no cluster"));
    }

    /**
     * A refused configuration keeps the previous times and server settings. Its other keys still
     * apply, so {@code pause} always works.
     */
    private Map<String, @Nullable Object> withLastAcceptedValues(
            Map<String, ? extends @Nullable Object> refused) {
        Map<String, @Nullable Object> usable = new LinkedHashMap<>(refused);
        for (String key : EffectiveConfig.REFUSABLE) {
            usable.remove(key);
            if (effective.dynamic().get(key) != null) {
                usable.put(key, effective.dynamic().get(key));
            }
        }
        return usable;
    }

    private static EffectiveConfig accepted(
            NodeConfig node, Map<String, ? extends @Nullable Object> values) {
        try {
            return EffectiveConfig.merge(node, values);
        } catch (RefusedConfigException e) {
            throw new IllegalStateException("only accepted values are left", e);
        }
    }

    /**
     * @param said warnings that were given already: an unrelated change is no reason to repeat them
     */
    private static void warn(EffectiveConfig effective, List<String> said) {
        effective.warnings().stream()
                .filter(warning -> !said.contains(warning))
                .forEach(warning ->
                        LOG.atWarn()
                                .addKeyValue("reason", warning)
                                .log("the dynamic configuration needs attention"));
        warnOfRemote(effective);
    }

    /** What PostgreSQL would refuse is left out, and said. */
    private static void warnOfRemote(EffectiveConfig effective) {
        Optional<ClusterSettings.StandbyCluster> remote = effective.settings().standbyCluster();
        remote.flatMap(ClusterSettings.StandbyCluster::recoveryMinApplyDelay)
                .filter(text -> RemoteSource.delay(text).isEmpty())
                .ifPresent(text ->
                        ignored(
                                "recovery_min_apply_delay",
                                text,
                                "write a number with one of us, ms, s, min, h, d, at most 24 d"));
        if (effective.dynamic().get("standby_cluster") instanceof Map<?, ?> section
                && section.get("port") != null
                && remote.isPresent()
                && remote.get().port().isEmpty()) {
            ignored("port", section.get("port"), "write a number from 1 to 65535; 5432 is used");
        }
    }

    private static void ignored(String key, Object value, String remedy) {
        LOG.atError()
                .addKeyValue("key", "standby_cluster." + key)
                .addKeyValue("value", value)
                .addKeyValue("remedy", remedy)
                .log("a setting is invalid and ignored");
    }

    @Override
    public List<String> parameterProblems() {
        return effective.parameterProblems();
    }

    @Override
    public List<String> rejectedParameters() {
        return effective.rejectedParameters();
    }

    @Override
    public Map<String, Object> ownDynamicConfig() {
        Map<String, Object> values = new LinkedHashMap<>();
        dynamic.forEach((key, value) -> {
            if (value != null) {
                values.put(key, value);
            }
        });
        // Kumki and Patroni read an empty object as a missing key, so it couldn't get its defaults
        if (values.isEmpty()) {
            values.put(ClusterSetting.TTL.key(), ClusterSetting.TTL.plainValue(values));
        }
        return values;
    }

    /** The copy in the data directory follows as soon as there is one. */
    @Override
    public void turnEnded() {
        if (!cacheIsDue.get() || !copies.isDue(Duration.ZERO)) {
            return;
        }
        cacheIsDue.set(false);
        Map<String, ?> values = effective.dynamic();
        copies.startSoon(() -> {
            boolean written = false;
            try {
                written = cache.write(values);
            } finally {
                if (!written) {
                    cacheIsDue.set(true);
                }
            }
        });
        try {
            if (!copies.failed()) {
                copies.awaitEnd(COPY_WAIT);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
