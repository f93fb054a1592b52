package io.kumki.dcs.json;

import io.kumki.dcs.cluster.MemberName;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The member that a REST request is for. Its address may lead to another member, which then refuses
 * the request. An empty name fits every member or cluster.
 */
public record Recipient(Optional<String> cluster, Optional<String> member) {

    public static final String CLUSTER_HEADER = "Kumki-Cluster";
    public static final String MEMBER_HEADER = "Kumki-Member";

    /** The HTTP status of the refusal. */
    public static final int MISDIRECTED = 421;

    /** Stands for the agent on this machine, whatever its name is. */
    public static final MemberName LOCAL_AGENT = new MemberName("the local agent");

    public static final Recipient ANY = new Recipient(Optional.empty(), Optional.empty());

    /** The slashes in a cluster's name count as they do in the path of its keys. */
    public Recipient {
        cluster = cluster.map(name -> name.replaceAll("/+", "/").replaceAll("^/|/$", ""));
    }

    public static Recipient of(Optional<String> cluster, MemberName member) {
        return new Recipient(
                cluster, Optional.of(member.value()).filter(_ -> !member.equals(LOCAL_AGENT)));
    }

    /** Reads a request's headers. */
    public static Recipient ofHeaders(Function<String, @Nullable String> headers) {
        return new Recipient(
                Optional.ofNullable(headers.apply(CLUSTER_HEADER)).map(Recipient::decoded),
                Optional.ofNullable(headers.apply(MEMBER_HEADER)).map(Recipient::decoded));
    }

    /** The member whose status document this is. Empty for any other answer. */
    public static Optional<Recipient> revealedBy(String body) {
        try {
            return body.contains("\"patroni\"")
                            && JsonText.parse(body) instanceof Map<?, ?> status
                            && status.get("patroni") instanceof Map<?, ?> identity
                    ? Optional.of(new Recipient(text(identity, "scope"), text(identity, "name")))
                    : Optional.empty();
        } catch (IllegalArgumentException _) {
            return Optional.empty(); // many answers aren't JSON
        }
    }

    /** The headers that name this recipient. Names may have any character, so they are encoded. */
    public Map<String, String> headers() {
        Map<String, String> headers = new LinkedHashMap<>();
        cluster.ifPresent(name -> headers.put(CLUSTER_HEADER, encoded(name)));
        member.ifPresent(name -> headers.put(MEMBER_HEADER, encoded(name)));
        return headers;
    }

    /** Why {@code receiver} must not answer for this recipient. Empty if it may. */
    public Optional<String> refusalBy(Recipient receiver) {
        return differ(cluster, receiver.cluster) || differ(member, receiver.member)
                ? Optional.of("this address belongs to " + receiver.text())
                : Optional.empty();
    }

    /**
     * Why this answer isn't the recipient's. Patroni and older agents refuse nothing, but their
     * status has their names.
     */
    public Optional<String> wrongAnswer(int status, String body) {
        Optional<String> refusal =
                status == MISDIRECTED
                        ? Optional.of(body.lines().findFirst().orElse("status " + status))
                        : revealedBy(body).flatMap(this::refusalBy);
        return refusal.map(why -> why + ". Check restapi.connect_address of " + text());
    }

    /** Such as {@code member pg-1 of cluster shop}. */
    public String text() {
        return member.map(name -> "member " + name).orElse("a member")
                + cluster.map(name -> " of cluster " + name).orElse("");
    }

    private static boolean differ(Optional<String> one, Optional<String> other) {
        return one.isPresent() && other.isPresent() && !one.equals(other);
    }

    private static Optional<String> text(Map<?, ?> fields, String name) {
        return fields.get(name) instanceof String text ? Optional.of(text) : Optional.empty();
    }

    private static String encoded(String name) {
        return URLEncoder.encode(name, StandardCharsets.UTF_8);
    }

    private static String decoded(String header) {
        try {
            return URLDecoder.decode(header, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException _) {
            return header; // a percent sign that begins no escape is part of the name
        }
    }
}
