package io.kumki.dcs;

import io.vertx.core.Future;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/**
 * One key below {@code storage/}. Calls block, so they don't belong on an event loop.
 *
 * @param name the rest of the key
 */
public record StorageNote(OperatorStore store, String name) {

    public Optional<String> read() throws IOException {
        return await(store.readStorage(name));
    }

    /** Writes only if the key has another value. */
    public void keep(String value) throws IOException {
        if (!read().equals(Optional.of(value))
                && !(await(store.putStorage(name, value)) instanceof WriteOutcome.Applied)) {
            throw new IOException("etcd didn't confirm the write of the key storage/" + name);
        }
    }

    private <T> T await(Future<T> answer) throws IOException {
        try {
            return answer.toCompletionStage().toCompletableFuture().join();
        } catch (CompletionException e) {
            throw new IOException(
                    "can't reach the key storage/" + name + " in etcd: " + e.getMessage(), e);
        }
    }
}
