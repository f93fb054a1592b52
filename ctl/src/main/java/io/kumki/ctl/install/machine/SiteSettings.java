package io.kumki.ctl.install.machine;

import io.kumki.config.Section;
import io.kumki.ctl.config.ConfigTree;
import io.kumki.ctl.console.Console;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.output.OperatorYaml;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.SiteLayout;
import io.kumki.dcs.cluster.ClusterSetting;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.CrossSite;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The keys of the dynamic configuration that follow from the machines' sites. The operator's own
 * {@code synchronous_cross_site} stays, and so do entries for other etcd servers.
 */
public record SiteSettings(InstalledFiles files, Bundle bundle, Console console) {

    private static final String CROSS_SITE = ClusterSetting.SYNCHRONOUS_CROSS_SITE.key();
    private static final String ETCD_SITES = ClusterSetting.ETCD_SITES.key();

    /** For a new cluster or Citus group, which is synchronous. Empty without sites. */
    static Map<String, Object> of(Layout layout, OptionalInt group) {
        Map<String, Object> settings = new TreeMap<>();
        if (spansSites(layout.machinesOf(group))) {
            settings.put(CROSS_SITE, CrossSite.PREFER_REMOTE.word());
        }
        Map<String, String> servers = etcdSites(layout, group);
        if (!servers.isEmpty()) {
            settings.put(ETCD_SITES, servers);
        }
        return settings;
    }

    private static boolean spansSites(List<Machine> members) {
        return SiteLayout.of(members).size() > 1;
    }

    /** The servers without a member beside them: the witness's, and those of other Citus groups. */
    private static Map<String, String> etcdSites(Layout layout, OptionalInt group) {
        Map<String, String> sites = new TreeMap<>();
        for (Machine server : layout.etcdMachines()) {
            if (!layout.machinesOf(group).contains(server)) {
                server.site().ifPresent(site -> sites.put(server.name(), site.value()));
            }
        }
        return sites;
    }

    /** Call it before a newer bundle is recorded. */
    public void note(Layout before) throws IOException {
        if (!etcdSites(before, group()).equals(etcdSites(layout(), group()))) {
            files.note(InstalledFiles.Pending.etcd_sites);
        }
        noteSecondSite(before.machinesOf(group()));
    }

    /** A new machine may be the first in a second site. A recovery has the old machines' keys. */
    public void noteArrival(InstallRequest request) throws IOException {
        if (request.recover()) {
            noteSecondSite(List.of());
            if (bundle.machine().site().isPresent() && layout().externalEtcd().isEmpty()) {
                files.note(InstalledFiles.Pending.lost_etcd_sites);
                files.note(InstalledFiles.Pending.etcd_sites);
            }
        } else if (bundle.machine().added()) {
            // other added machines may not be installed yet
            noteSecondSite(
                    layout().machinesOf(group()).stream()
                            .filter(member -> !member.added())
                            .toList());
        }
    }

    private void noteSecondSite(List<Machine> before) throws IOException {
        if (!spansSites(before) && spansSites(layout().machinesOf(group()))) {
            files.note(InstalledFiles.Pending.cross_site);
        }
    }

    /** For {@code --root}, which doesn't use etcd. */
    public void warnOfChanges(Description before) {
        Map<String, Object> wanted = of(layout(), group());
        if (!of(before.layout(), group()).equals(wanted)) {
            console.printError(
                    "Warning: --root doesn't change %s and %s in etcd. Use kumkictl edit-config. A new cluster would have: %s"
                            .formatted(CROSS_SITE, ETCD_SITES, OperatorYaml.flow(wanted)));
        }
    }

    public boolean isPending() {
        return files.isPending(InstalledFiles.Pending.etcd_sites)
                || files.isPending(InstalledFiles.Pending.cross_site);
    }

    public void apply(ClusterAccess cluster) throws IOException {
        // a recovery brings the backup's configuration
        if (!cluster.read().hasRunningPrimary()) {
            throw new CtlException("the cluster has no running primary");
        }
        DynamicConfigEdit.Change done =
                new DynamicConfigEdit(cluster).update(config -> updated(config.values()));
        for (String key : List.of(CROSS_SITE, ETCD_SITES)) {
            Object value = done.after().get(key);
            if (!ConfigTree.same(done.before().values().get(key), value)) {
                console.print(
                        value == null
                                ? "Removed " + key + " from the dynamic configuration."
                                : "Updated the dynamic configuration: "
                                        + OperatorYaml.flow(Map.of(key, value)));
            }
        }
        files.done(InstalledFiles.Pending.lost_etcd_sites);
        files.done(InstalledFiles.Pending.etcd_sites);
        files.done(InstalledFiles.Pending.cross_site);
    }

    /** The configuration with the pending changes. */
    Map<String, @Nullable Object> updated(Map<String, ?> present) {
        Map<String, @Nullable Object> values = new LinkedHashMap<>(present);
        if (files.isPending(InstalledFiles.Pending.cross_site)
                && ClusterSettings.of(present).synchronousMode()
                        != ClusterSettings.SynchronousMode.OFF) {
            values.putIfAbsent(CROSS_SITE, CrossSite.PREFER_REMOTE.word());
        }
        if (!files.isPending(InstalledFiles.Pending.etcd_sites)) {
            return values;
        }
        Map<String, @Nullable Object> servers =
                new TreeMap<>(Section.of(present).section(ETCD_SITES).values());
        if (files.isPending(InstalledFiles.Pending.lost_etcd_sites)) {
            servers.clear();
        }
        layout().retired().forEach(machine -> servers.remove(machine.name()));
        layout().all().forEach(machine -> servers.remove(machine.name()));
        servers.putAll(etcdSites(layout(), group()));
        return ConfigTree.set(values, ETCD_SITES, servers.isEmpty() ? null : servers);
    }

    private Layout layout() {
        return bundle.cluster().layout();
    }

    private OptionalInt group() {
        return bundle.machine().group();
    }
}
