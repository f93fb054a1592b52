package io.kumki.ctl.setup;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;

/** All that one machine needs. {@link BundleFile} stores it. */
public sealed interface MachineBundle permits Bundle, WitnessBundle {

    Description cluster();

    Machine machine();

    /** For etcd and its clients. */
    Credentials etcd();

    /** The certificates and keys, by the names of their files. */
    SortedMap<String, String> tlsFiles();

    /**
     * The certificates whose dates may differ. A company's isn't among them, because a renewal
     * can't replace it.
     */
    List<Credentials> certificates();

    /** When the first of its certificates ends. */
    default Instant validUntil() {
        return Collections.min(certificates().stream().map(Credentials::validUntil).toList());
    }

    /** The other machines that run etcd, including the witness. */
    default List<Machine> otherEtcdMachines() {
        return cluster().layout().etcdMachines().stream()
                .filter(other -> !other.equals(machine()))
                .toList();
    }
}
