package io.kumki.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A read finds every change, even if no watch has reported it. */
class ReadsIT {
    private final Reads reads = new Reads("/c/");

    @ParameterizedTest
    @EnumSource
    void a_read_always_equals_a_full_read(EtcdProcess.Version version) {
        try (EtcdProcess etcd = version.single()) {
            after(etcd);
            after(etcd, "put /c/a 1", "put /c/b 1");

            // the same revision, term and number of keys, with another history
            etcd.kill(0);
            etcd.restartEmpty();
            after(etcd, "put /c/b 2", "put /c/a 2");

            after(etcd, "put /c/a 3");
            after(etcd, "put /other 1");
            after(etcd, "del /c/b", "put /c/c 1");
            after(etcd, "del /c/a");
            after(etcd, "del /c/c");
        }
    }

    private void after(EtcdProcess etcd, String... commands) {
        for (String command : commands) {
            etcd.ctl(command.split(" ", -1));
        }
        RangeResponse full = range(etcd, EtcdApi.below("/c/"));
        Reads.Keys expected = new Reads.Keys(full.getKvsList(), full.getHeader().getRevision());
        List<RangeRequest> sent = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            sent.clear();
            Future<Reads.Keys> read =
                    reads.read(request -> {
                        sent.add(request);
                        return Future.succeededFuture(range(etcd, request));
                    });
            assertThat(StoreTests.await(read))
                    .as("after %s", List.of(commands))
                    .isEqualTo(expected);
        }
        assertThat(sent)
                .singleElement()
                .matches(request -> request.getKeysOnly() && !request.getSerializable());
    }

    private static RangeResponse range(EtcdProcess etcd, RangeRequest request) {
        ManagedChannel channel =
                NettyChannelBuilder.forAddress(
                                etcd.endpoint(0).getHost(), etcd.endpoint(0).getPort())
                        .usePlaintext()
                        .build();
        try {
            return KVGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(30, TimeUnit.SECONDS)
                    .range(request);
        } finally {
            channel.shutdownNow();
        }
    }
}
