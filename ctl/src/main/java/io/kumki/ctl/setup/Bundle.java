package io.kumki.ctl.setup;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * All that one member needs.
 *
 * @param citus empty without Citus
 */
public record Bundle(
        Description cluster,
        Machine machine,
        Passwords passwords,
        StorageOptions storage,
        Credentials node,
        Credentials etcd,
        Optional<Credentials> citus)
        implements MachineBundle {

    @Override
    public SortedMap<String, String> tlsFiles() {
        SortedMap<String, String> files = new TreeMap<>(node.files(Credentials.Names.NODE));
        files.putAll(etcd.files(Credentials.Names.ETCD));
        citus.ifPresent(own -> files.putAll(own.files(Credentials.Names.CITUS)));
        return files;
    }

    /** Under this name, the repository has this machine's backups. The agent derives the same. */
    public String stanza() {
        return cluster.name()
                + (machine.group().isPresent() ? "-" + machine.group().getAsInt() : "");
    }

    /** For messages: the cluster, or this machine's Citus group. */
    public String clusterOrGroup() {
        return machine.group().isPresent()
                ? "group " + machine.group().getAsInt() + " of " + cluster.name()
                : cluster.name();
    }

    /** For a cluster that has taken the renewed passwords. */
    public Bundle withoutPreviousPasswords() {
        return new Bundle(
                cluster, machine, passwords.withoutPrevious(), storage, node, etcd, citus);
    }

    /** The cluster's other members. */
    public List<Machine> others() {
        return cluster.layout().machines().stream()
                .filter(other -> !other.equals(machine))
                .toList();
    }

    @Override
    public List<Credentials> certificates() {
        return List.of(node, etcd);
    }
}
