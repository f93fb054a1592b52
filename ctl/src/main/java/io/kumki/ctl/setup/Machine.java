package io.kumki.ctl.setup;

import io.kumki.config.HostPort;
import io.kumki.ctl.console.CtlException;
import io.kumki.dcs.cluster.Site;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One machine of a cluster.
 *
 * @param address an IP address without brackets, or a host name
 * @param etcd whether it runs an etcd server
 * @param added whether it joins a running cluster or Citus group, and so must never create one
 * @param group its Citus group; empty without Citus
 * @param site empty in a cluster without sites
 */
public record Machine(
        String name,
        String address,
        boolean etcd,
        boolean added,
        OptionalInt group,
        Optional<Site> site) {

    /** The Citus group that applications connect to. */
    public static final int COORDINATOR = 0;

    public static final int POSTGRES_PORT = 5432;
    public static final int POOLER_PORT = 6432;
    public static final int REST_PORT = 8008;
    public static final int ETCD_PORT = 2379;
    public static final int ETCD_PEER_PORT = 2380;

    private static final Pattern SITE = Pattern.compile("@([^,]*)");

    public Machine {
        Syntax.MACHINE.check("a machine's name", name);
        Syntax.ADDRESS_OR_NAME.check("the address of " + name, address);
    }

    /** Reads {@code NAME=ADDRESS}. {@code @SITE} and {@code ,group=N} may follow, in any order. */
    public static Machine parse(String text) {
        String[] parts = text.split("=", 2);
        if (parts.length != 2) {
            throw new CtlException(
                    "a machine is given as "
                            + Syntax.shown(text)
                            + ". Write NAME=ADDRESS, such as pg-1=10.0.0.1");
        }
        Matcher at = SITE.matcher(parts[1]);
        Optional<Site> site =
                at.find() ? Optional.of(SiteLayout.parse(parts[0], at.group(1))) : Optional.empty();
        String[] place = at.replaceFirst("").split(",", 2);
        if (place.length == 2 && !place[1].matches("group=\\d{1,9}")) {
            throw new CtlException(
                    "a machine is given as %s. Write its Citus group as a number from 0, such as pg-1=10.0.0.1,group=0"
                            .formatted(Syntax.shown(text)));
        }
        return new Machine(
                parts[0],
                HostPort.bare(place[0]).toLowerCase(Locale.ROOT),
                false,
                false,
                place.length == 2
                        ? OptionalInt.of(Integer.parseInt(place[1].replace("group=", "")))
                        : OptionalInt.empty(),
                site);
    }

    public Machine withEtcd(boolean runs) {
        return new Machine(name, address, runs, added, group, site);
    }

    Machine joining(OptionalInt joined) {
        return new Machine(name, address, etcd, true, joined, site);
    }

    Machine at(Site place) {
        return new Machine(name, address, etcd, added, group, Optional.of(place));
    }

    /** Whether it belongs to a Citus group that applications don't connect to. */
    public boolean isWorker() {
        return group.orElse(COORDINATOR) != COORDINATOR;
    }

    /** Whether it has a host name instead of a fixed address. */
    public boolean isNamed() {
        return !Syntax.ADDRESS.matches(address);
    }

    /** {@code HOST:PORT}, with an IPv6 address in brackets. */
    public String endpoint(int port) {
        return new HostPort(address, port).toString();
    }

    public String etcdUrl() {
        return "https://" + endpoint(ETCD_PORT);
    }

    public String peerUrl() {
        return "https://" + endpoint(ETCD_PEER_PORT);
    }

    /**
     * Looks up a host name, and throws a {@link CtlException} if it is unknown. The result can be
     * empty, because many machines give their own name a loopback address in {@code /etc/hosts}.
     */
    public List<InetAddress> lookUp() {
        try {
            return Stream.of(InetAddress.getAllByName(address))
                    .filter(one ->
                            !isNamed() || !(one.isLoopbackAddress() || one.isLinkLocalAddress()))
                    .toList();
        } catch (UnknownHostException e) {
            throw new CtlException(
                    "the host name %s of %s has no address here (%s). Correct the name, or this machine's name server"
                            .formatted(address, name, e.getMessage()),
                    e);
        }
    }

    /** An installed machine is recognised by this text. It lacks the site, which may change. */
    @Override
    public String toString() {
        return name + "=" + address + (group.isPresent() ? ",group=" + group.getAsInt() : "");
    }
}
