package io.kumki.agent.lease;

import io.kumki.ha.model.ShortLease;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * The lease guard's part in the short lease. Called on the loop's context, and never blocks. An
 * order may be repeated at no cost.
 */
public interface ShortLeasePort {

    /** Without a guard, there is no short lease. */
    ShortLeasePort NONE =
            new ShortLeasePort() {
                @Override
                public void onReport(Consumer<ShortLease> listener) {}

                @Override
                public void beat(ShortLease.Beats beats) {}

                @Override
                public void waive(OptionalLong untilNanos) {}

                @Override
                public void close(long revision) {}
            };

    /** The listener gets each change on the loop's context. */
    void onReport(Consumer<ShortLease> listener);

    /** As the primary: asks these standbys for grants from now on. */
    void beat(ShortLease.Beats beats);

    /** As the primary: doesn't hold the server before this time. */
    void waive(OptionalLong untilNanos);

    /** As a standby: refuses the beats for this revision and all earlier ones. */
    void close(long revision);
}
