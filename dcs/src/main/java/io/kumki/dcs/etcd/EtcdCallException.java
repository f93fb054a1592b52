package io.kumki.dcs.etcd;

/**
 * A request that got no usable answer.
 *
 * <p>The message names the endpoints and the last error.
 */
final class EtcdCallException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final transient CallFailure failure;

    EtcdCallException(CallFailure failure, String message) {
        super(message, null, false, false); // expected during an outage: no stack trace
        this.failure = failure;
    }

    /** {@link CallFailure.Kind#IN_DOUBT} if any of the tries may have been applied. */
    CallFailure failure() {
        return failure;
    }
}
