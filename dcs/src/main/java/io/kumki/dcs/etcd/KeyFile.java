package io.kumki.dcs.etcd;

import com.google.protobuf.InvalidProtocolBufferException;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.ResponseHeader;
import io.etcd.jetcd.api.TxnRequest;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * Keys with etcd's revisions in one file, stored as a range response. Writers of all processes take
 * turns and replace the file atomically, so readers need no lock. Calls block.
 */
record KeyFile(Path file) {

    /** Prefix of the record of a key's last deletion. Live keys begin with a slash. */
    static final String DELETED = "deleted:";

    /** A file lock excludes other processes only. */
    private static final Object WRITERS = new Object();

    /** The content at one moment. A changed copy has the next revision. */
    static final class Keys {
        final SortedMap<String, KeyValue> byName = new TreeMap<>();
        long revision;

        private Keys(RangeResponse stored) {
            stored.getKvsList().forEach(key -> byName.put(key.getKey().toStringUtf8(), key));
            revision = Math.max(1, stored.getHeader().getRevision());
        }

        RangeResponse below(String prefix) {
            return RangeResponse.newBuilder()
                    .setHeader(ResponseHeader.newBuilder().setRevision(revision))
                    .addAllKvs(byName.subMap(prefix, prefix + Character.MAX_VALUE).values())
                    .build();
        }

        /** Returns false and changes nothing if a condition doesn't hold. */
        boolean apply(TxnRequest transaction) {
            if (!transaction.getCompareList().stream().allMatch(this::holds)) {
                return false;
            }
            for (RequestOp operation : transaction.getSuccessList()) {
                if (operation.hasRequestPut()) {
                    put(operation.getRequestPut());
                } else {
                    String from = operation.getRequestDeleteRange().getKey().toStringUtf8();
                    String end = operation.getRequestDeleteRange().getRangeEnd().toStringUtf8();
                    remove((key, _) ->
                            end.isEmpty()
                                    ? key.equals(from)
                                    : key.compareTo(from) >= 0 && key.compareTo(end) < 0);
                }
            }
            return true;
        }

        /** Leaves a record of each deletion, so that a poll notices a key that came and went. */
        boolean remove(BiPredicate<String, KeyValue> which) {
            SortedMap<String, KeyValue> gone = new TreeMap<>(byName);
            gone.entrySet().removeIf(entry -> !which.test(entry.getKey(), entry.getValue()));
            gone.forEach((name, key) -> {
                byName.remove(name);
                put(
                        PutRequest.newBuilder()
                                .setKey(EtcdApi.bytes(DELETED + name))
                                .setValue(key.getValue())
                                .build());
            });
            return !gone.isEmpty();
        }

        private void put(PutRequest put) {
            byName.compute(
                    put.getKey().toStringUtf8(),
                    (_, old) ->
                            KeyValue.newBuilder()
                                    .setKey(put.getKey())
                                    .setValue(put.getValue())
                                    .setLease(put.getLease())
                                    .setCreateRevision(
                                            old == null ? revision : old.getCreateRevision())
                                    .setModRevision(revision)
                                    .build());
        }

        private boolean holds(Compare condition) {
            KeyValue key =
                    byName.getOrDefault(
                            condition.getKey().toStringUtf8(), KeyValue.getDefaultInstance());
            int order =
                    switch (condition.getTarget()) {
                        case CREATE ->
                                Long.compare(
                                        key.getCreateRevision(), condition.getCreateRevision());
                        case MOD -> Long.compare(key.getModRevision(), condition.getModRevision());
                        case VALUE ->
                                key.getCreateRevision() != 0
                                                && key.getValue().equals(condition.getValue())
                                        ? 0
                                        : 1;
                        default ->
                                throw new IllegalStateException(
                                        "unsupported: " + condition.getTarget());
                    };
            return switch (condition.getResult()) {
                case EQUAL -> order == 0;
                case LESS -> order < 0;
                default -> throw new IllegalStateException("unsupported: " + condition.getResult());
            };
        }
    }

    /** A missing file has no keys. */
    Keys read() throws IOException {
        try {
            return new Keys(RangeResponse.parseFrom(Files.readAllBytes(file)));
        } catch (NoSuchFileException _) {
            return new Keys(RangeResponse.getDefaultInstance());
        } catch (InvalidProtocolBufferException e) {
            throw new IOException(
                    file
                            + " is damaged. Delete it and restart the agent, which restores it from the data directory",
                    e);
        }
    }

    /** Lets {@code change} work on the keys, and saves the result durably. */
    <T> T update(Function<Keys, T> change) throws IOException {
        synchronized (WRITERS) {
            try (FileChannel lock = open(Path.of(file + ".lock"));
                    FileLock _ = lock.lock()) {
                Keys keys = read();
                SortedMap<String, KeyValue> before = new TreeMap<>(keys.byName);
                keys.revision++;
                T result = change.apply(keys);
                if (!keys.byName.equals(before)) {
                    save(keys);
                }
                return result;
            }
        }
    }

    private void save(Keys keys) throws IOException {
        // with one name for all drafts, a killed writer leaves nothing behind for long
        Path draft = Path.of(file + ".new");
        Files.deleteIfExists(draft);
        open(draft).close();
        byte[] content = keys.below("").toByteArray();
        // kumkictl may run as root, and the agent must still read the file
        Object owner = Files.getAttribute(file.resolveSibling("."), "unix:uid");
        AtomicFiles.replace(
                file, draft, content, _ -> Files.setAttribute(draft, "unix:uid", owner));
    }

    private static FileChannel open(Path path) throws IOException {
        return FileChannel.open(
                path,
                Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }
}
