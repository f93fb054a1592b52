package io.kumki.ctl.install.machine;

import io.kumki.ctl.config.ConfigTree;
import io.kumki.ctl.console.Console;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.cluster.ClusterSetting;
import io.kumki.dcs.cluster.ClusterView;
import java.io.IOException;

/**
 * Switches {@code synchronous_mode_strict} off for a survivor, and on again when it has a standby.
 */
public record StrictMode(InstalledFiles files, ClusterAccess cluster, Console console) {
    private static final String KEY = ClusterSetting.SYNCHRONOUS_MODE_STRICT.key();

    public void suspend() throws IOException {
        if (cluster.read().settings().synchronousModeStrict()) {
            files.note(InstalledFiles.Pending.strict_mode);
            set(false);
        }
    }

    public void restore() throws IOException {
        ClusterView view = cluster.read();
        if (view.sync().active() && view.sync().standbys().isEmpty()) {
            console.print(
                    KEY
                            + " stays off until there is a synchronous standby. Then run: kumkictl install --continue");
            return;
        }
        set(true);
        files.done(InstalledFiles.Pending.strict_mode);
    }

    private void set(boolean strict) {
        new DynamicConfigEdit(cluster)
                .update(config -> ConfigTree.set(config.values(), KEY, strict));
        console.print("Updated the dynamic configuration: " + KEY + "=" + strict);
    }
}
