package io.kumki.restapi.documents;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.ConfigMask;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ParameterChange;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.dcs.cluster.ShownRole;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.dcs.json.MemberJson;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The bodies of {@code GET /cluster} and {@code GET /history}. */
public final class ClusterDocument {

    private static final String UNKNOWN = "unknown";

    /**
     * {@code java.net.URI} can't be used because it finds no host in {@code
     * postgres://pg_1:5432/x}.
     */
    private static final Pattern HOST_AND_PORT =
            Pattern.compile(
                    "[a-z]+://(?:[^/@]*@)?(?:\\[(?<ipv6>[^]]+)]|(?<name>[^:/?,\\[]+))(?::(?<port>[0-9]{1,5})(?![0-9]))?");

    private final ClusterView view;
    private final ClusterSettings settings;

    private ClusterDocument(ClusterView view, ClusterSettings settings) {
        this.view = view;
        this.settings = settings;
    }

    public static Map<String, @Nullable Object> of(
            ClusterView view,
            ClusterSettings settings,
            String scope,
            Optional<Integer> citusGroup) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("members", members(view, settings, citusGroup));
        fields.put("scope", scope);
        if (settings.pause()) {
            fields.put("pause", true);
        }
        view.procedureNotice().ifPresent(notice -> fields.put("procedure", notice));
        FailoverRequest request = view.failover();
        request.scheduledAt()
                .filter(_ -> request.present())
                .ifPresent(at -> fields.put("scheduled_switchover", scheduled(request, at)));
        return fields;
    }

    static List<Object> members(
            ClusterView view, ClusterSettings settings, Optional<Integer> citusGroup) {
        ClusterDocument document = new ClusterDocument(view, settings);
        List<Object> members = new ArrayList<>();
        for (Member member : view.members().values()) {
            Map<String, @Nullable Object> fields = document.member(member);
            citusGroup.ifPresent(group -> fields.put("group", group));
            members.add(fields);
        }
        return members;
    }

    /** What the document shows of a member, except the WAL positions, which change all the time. */
    public record Standing(
            MemberName name,
            String role,
            String state,
            Optional<String> apiUrl,
            Optional<String> connUrl,
            boolean restartPending,
            SortedMap<String, ParameterChange> pendingRestart,
            Optional<ScheduledRestart> scheduledRestart,
            int timeline,
            Tags tags,
            Optional<Site> site) {
        public Map<String, @Nullable Object> fields() {
            return ClusterDocument.fields(this);
        }
    }

    public static Standing standing(ClusterView view, ClusterSettings settings, Member member) {
        ShownRole role = ShownRole.of(member, view, settings);
        Member.Status status = member.status();
        return new Standing(
                member.name(),
                role.name().toLowerCase(Locale.ROOT),
                role.stateOf(member),
                member.addresses().apiUrl(),
                member.addresses().connUrl(),
                status.restartPending(),
                ConfigMask.changes(status.pendingRestart()),
                status.scheduledRestart(),
                member.wal().timeline(),
                member.tags(),
                member.site());
    }

    /** The finished timelines, oldest first; entries of old agents have no time or leader. */
    public static List<List<Object>> history(TimelineHistory history) {
        return history.entries().stream().map(ClusterDocument::entry).toList();
    }

    private static List<Object> entry(TimelineHistory.Entry entry) {
        List<Object> fields = new ArrayList<>();
        fields.add(entry.timeline());
        fields.add(entry.switchLsn().bytes());
        fields.add(entry.reason());
        entry.time().ifPresent(fields::add);
        entry.time().flatMap(_ -> entry.newLeader()).ifPresent(fields::add);
        return fields;
    }

    private static Map<String, String> scheduled(FailoverRequest request, String at) {
        Map<String, String> fields = new LinkedHashMap<>();
        fields.put("at", at);
        request.leader().ifPresent(leader -> fields.put("from", leader.value()));
        request.candidate().ifPresent(candidate -> fields.put("to", candidate.value()));
        request.site()
                .ifPresent(site -> {
                    fields.putIfAbsent("to", "site " + site.value());
                    fields.put("site", site.value());
                });
        return fields;
    }

    private Map<String, @Nullable Object> member(Member member) {
        Map<String, @Nullable Object> fields = standing(view, settings, member).fields();
        Member.WalProgress wal = member.wal();
        if (!view.leadership().heldBy(member.name())) {
            putLag(fields, "receive_", wal.received());
            putLag(fields, "replay_", wal.replayed());
            putLag(fields, "", wal.location());
        }
        return fields;
    }

    private static Map<String, @Nullable Object> fields(Standing member) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();

        fields.put("name", member.name().value());
        fields.put("role", member.role());
        fields.put("state", member.state());
        fields.put("api_url", member.apiUrl().orElse(null));
        member.connUrl().ifPresent(url -> putHost(fields, url));
        member.site().ifPresent(site -> fields.put("site", site.value()));
        if (member.timeline() != 0) {
            fields.put("timeline", member.timeline());
        }
        if (member.restartPending()) {
            fields.put("pending_restart", true);
        }
        if (!member.pendingRestart().isEmpty()) {
            fields.put("pending_restart_reason", MemberJson.reasons(member.pendingRestart()));
        }
        member.scheduledRestart()
                .ifPresent(restart ->
                        fields.put(
                                "scheduled_restart",
                                StatusDocument.scheduledRestart(restart, true)));
        if (!member.tags().isEmpty()) {
            fields.put("tags", member.tags().values());
        }
        return fields;
    }

    private void putLag(
            Map<String, @Nullable Object> fields, String prefix, Optional<Lsn> position) {
        fields.put(prefix + "lsn", position.map(Lsn::toString).orElse(UNKNOWN));
        Optional<Lsn> leader = view.status().leaderLsn();
        fields.put(
                prefix + "lag",
                position.isPresent() && leader.isPresent()
                        ? Math.max(0, leader.get().bytesBeyond(position.get()))
                        : UNKNOWN);
    }

    /** Host and port of a connection URL; nothing if it has no host. */
    private static void putHost(Map<String, @Nullable Object> fields, String connUrl) {
        Matcher matcher = HOST_AND_PORT.matcher(connUrl);
        if (matcher.lookingAt()) {
            String ipv6 = matcher.group("ipv6");
            String host = ipv6 == null ? matcher.group("name") : ipv6;
            String port = matcher.group("port");
            fields.put("host", host.toLowerCase(Locale.ROOT));
            fields.put("port", port == null ? 5432 : Integer.parseInt(port));
        }
    }
}
