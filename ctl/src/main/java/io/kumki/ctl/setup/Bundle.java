package io.kumki.ctl.setup;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * All that one member needs.
 *
 * @param citus empty without Citus
 * @param company empty without a company's CA, and until that has signed this machine's request
 */
public record Bundle(
        Description cluster,
        Machine machine,
        Passwords passwords,
        StorageOptions storage,
        Credentials node,
        Credentials etcd,
        Optional<Credentials> citus,
        Optional<Credentials> company)
        implements MachineBundle {

    @Override
    public SortedMap<String, String> tlsFiles() {
        SortedMap<String, String> files = new TreeMap<>(node.files(Credentials.Names.NODE));
        files.putAll(etcd.files(Credentials.Names.ETCD));
        citus.ifPresent(own -> files.putAll(own.files(Credentials.Names.CITUS)));
        company.ifPresent(own -> files.putAll(own.files(Credentials.Names.COMPANY)));
        return files;
    }

    /** Such a bundle isn't written, because no client would accept its server. */
    public boolean awaitsCertificate() {
        return cluster.options().companyCa() && company.isEmpty();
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
                cluster, machine, passwords.withoutPrevious(), storage, node, etcd, citus, company);
    }

    /** The cluster's other members. */
    public List<Machine> others() {
        return cluster.layout().machines().stream()
                .filter(other -> !other.equals(machine))
                .toList();
    }

    @Override
    public List<Credentials> certificates() {
        return etcd.certificate().isEmpty() ? List.of(node) : List.of(node, etcd);
    }
}
