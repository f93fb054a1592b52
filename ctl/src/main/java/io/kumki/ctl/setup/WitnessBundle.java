package io.kumki.ctl.setup;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** All that a witness needs. It has no password, and no key but that of its etcd server. */
public record WitnessBundle(Description cluster, Machine machine, Credentials etcd)
        implements MachineBundle {

    @Override
    public SortedMap<String, String> tlsFiles() {
        return new TreeMap<>(etcd.files(Credentials.Names.ETCD));
    }

    @Override
    public List<Credentials> certificates() {
        return List.of(etcd);
    }
}
