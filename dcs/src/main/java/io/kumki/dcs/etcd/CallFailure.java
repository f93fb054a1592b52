package io.kumki.dcs.etcd;

import io.grpc.Status;
import io.kumki.common.tls.HandshakeFailure;
import java.util.List;
import java.util.Locale;

/**
 * Classifies a failed attempt by etcd's status code and text.
 *
 * @param kind what may be done next
 * @param text code and description, for people
 * @param certificate whether a certificate is the cause
 */
record CallFailure(Kind kind, String text, boolean certificate) {

    CallFailure(Kind kind, String text) {
        this(kind, text, false);
    }

    enum Kind {
        /** Certainly not applied: any other endpoint may be asked, whatever the request. */
        NOT_APPLIED,
        /** No usable answer: it may have been applied, or may still be. */
        IN_DOUBT,
        /** The token is missing, old or unknown: authenticate again, then repeat. Not applied. */
        AUTHENTICATION,
        /** Not applied, and etcd would refuse it again. */
        REFUSED
    }

    /** etcd's text for a lease that is gone. */
    private static final String LEASE_NOT_FOUND = "requested lease not found";

    private static final List<String> STALE_TOKEN =
            List.of(
                    "invalid auth token",
                    "user name is empty",
                    "permission denied",
                    "revision of auth store is old");

    /**
     * Errors about one server, which etcd returns before it processes the request. The metadata
     * "hasleader" makes "no leader" one of them. Their status codes differ between versions.
     */
    private static final List<String> OTHER_SERVER_MAY =
            List.of(
                    "no leader",
                    "too many requests",
                    "rpc not supported for learner",
                    "not capable");

    /** gRPC's text in etcd for a request above its limit. */
    private static final String TOO_LARGE = "grpc: received message larger than max";

    /** gRPC's text in this process. Only reads get such large answers. */
    private static final String ANSWER_TOO_LARGE = "gRPC message exceeds maximum size";

    boolean leaseNotFound() {
        return kind == Kind.REFUSED && text.contains(LEASE_NOT_FOUND);
    }

    /** The call timed out before it was connected, so an earlier error is more informative. */
    boolean ranOutOfTime() {
        return kind == Kind.NOT_APPLIED && text.startsWith(Status.Code.DEADLINE_EXCEEDED.name());
    }

    /**
     * Classifies a failed try.
     *
     * @param sent whether the request may have left this process
     */
    static CallFailure of(Status status, boolean sent) {
        String description = status.getDescription() == null ? "" : status.getDescription();
        if (description.startsWith(ANSWER_TOO_LARGE)) {
            return new CallFailure(
                    Kind.IN_DOUBT,
                    "the keys that were asked for have more than "
                            + (Channels.MAX_ANSWER_BYTES >> 20)
                            + " MiB; remove other programs' keys from /NAMESPACE/SCOPE/");
        }
        String cause =
                status.getCause() == null || status.getCause().getMessage() == null
                        ? ""
                        : " (" + status.getCause().getMessage() + ")";
        String words =
                HandshakeFailure.explain(status.getCause(), "etcd", "etcd3.cacert", "etcd3.cert")
                        .orElse(description.replaceAll("\\s*Channel Pipeline: .*", "") + cause);
        String text = (status.getCode() + " " + words).strip();
        return new CallFailure(
                kind(status.getCode(), description.toLowerCase(Locale.ROOT), sent),
                text,
                HandshakeFailure.isByCertificate(status.getCause()));
    }

    private static Kind kind(Status.Code code, String description, boolean sent) {
        if (!sent) {
            return Kind.NOT_APPLIED;
        }
        if (isFromEtcd(description)) {
            return kindOfEtcds(code, description);
        }
        return switch (code) {
            // answers of a proxy, such as HTTP 401, 403 and 404: the request never got to etcd
            case UNAUTHENTICATED, PERMISSION_DENIED, UNIMPLEMENTED -> Kind.NOT_APPLIED;
            case RESOURCE_EXHAUSTED ->
                    description.startsWith(TOO_LARGE) ? Kind.REFUSED : Kind.IN_DOUBT;
            case OK,
                    CANCELLED,
                    UNKNOWN,
                    INVALID_ARGUMENT,
                    DEADLINE_EXCEEDED,
                    NOT_FOUND,
                    ALREADY_EXISTS,
                    FAILED_PRECONDITION,
                    ABORTED,
                    OUT_OF_RANGE,
                    INTERNAL,
                    UNAVAILABLE,
                    DATA_LOSS ->
                    Kind.IN_DOUBT;
        };
    }

    /** Every other error, such as a closed connection, comes from gRPC or a proxy. */
    private static boolean isFromEtcd(String description) {
        return description.startsWith("etcdserver: ") || description.startsWith("auth: ");
    }

    private static Kind kindOfEtcds(Status.Code code, String description) {
        if (STALE_TOKEN.stream().anyMatch(description::contains)) {
            return Kind.AUTHENTICATION;
        }
        if (OTHER_SERVER_MAY.stream().anyMatch(description::contains)) {
            return Kind.NOT_APPLIED;
        }
        return switch (code) {
            case NOT_FOUND,
                    INVALID_ARGUMENT,
                    ALREADY_EXISTS,
                    OUT_OF_RANGE,
                    FAILED_PRECONDITION,
                    PERMISSION_DENIED,
                    RESOURCE_EXHAUSTED,
                    UNAUTHENTICATED,
                    UNIMPLEMENTED ->
                    Kind.REFUSED;
            case OK,
                    CANCELLED,
                    UNKNOWN,
                    DEADLINE_EXCEEDED,
                    ABORTED,
                    INTERNAL,
                    UNAVAILABLE,
                    DATA_LOSS ->
                    Kind.IN_DOUBT;
        };
    }
}
