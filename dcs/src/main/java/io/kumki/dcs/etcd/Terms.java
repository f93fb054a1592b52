package io.kumki.dcs.etcd;

import io.etcd.jetcd.api.ResponseHeader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes a server that is cut off from its etcd cluster: it answers with a lower raft term than
 * the cluster has. Such a server may still renew leases that the others let end.
 *
 * <p>Only answers that a majority confirmed set the term, downwards too: an etcd that was restored
 * from a backup, or made again, has the same cluster id as before and starts with a low term. Used
 * only on the store's context.
 */
final class Terms {

    private static final Logger LOG = LoggerFactory.getLogger(Terms.class);

    private boolean known;
    private long clusterId;
    private long term;
    private long knownSinceNanos;

    /**
     * A majority confirmed this answer.
     *
     * @param sentAtNanos just before the request was sent
     * @param nowNanos when the answer arrived
     */
    void confirmed(EtcdEndpoint endpoint, ResponseHeader header, long sentAtNanos, long nowNanos) {
        boolean sameCluster = known && header.getClusterId() == clusterId;
        if (known && !sameCluster) {
            LOG.atWarn()
                    .addKeyValue("endpoint", endpoint)
                    .log("the answer comes from a different etcd cluster than before");
        }
        boolean overtaken = sentAtNanos - knownSinceNanos < 0;
        if (sameCluster && header.getRaftTerm() < term) {
            if (overtaken) {
                return; // confirmed before the newer term began
            }
            LOG.atWarn()
                    .addKeyValue("endpoint", endpoint)
                    .log("etcd was restored from a backup, or emptied");
        }
        known = true;
        clusterId = header.getClusterId();
        term = header.getRaftTerm();
        knownSinceNanos = nowNanos;
    }

    /** Whether the server that gave this answer by itself is behind its cluster. */
    boolean behind(ResponseHeader header) {
        return known && header.getClusterId() == clusterId && header.getRaftTerm() < term;
    }
}
