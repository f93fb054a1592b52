package io.kumki.agent.config.reader;

import io.kumki.agent.config.SliceSettings;
import io.kumki.config.HostPort;
import io.kumki.config.Section;
import io.kumki.config.schema.SliceKey;
import java.util.Optional;

/** Reads the {@code endpoint_slices} section, after its required keys have been checked. */
final class SliceReader {

    private SliceReader() {}

    static Optional<SliceSettings> of(Section root) {
        Section section = SliceKey.SECTION.section(root);
        return SliceKey.API_SERVER
                .text(section)
                .flatMap(HostPort::parse)
                .map(server ->
                        new SliceSettings(
                                server,
                                SliceKey.ACCOUNT_DIR.path(section).orElseThrow(),
                                SliceKey.PRIMARY.text(section).orElseThrow(),
                                SliceKey.STANDBYS.text(section),
                                SliceKey.ETCD_SELECTOR.text(section)));
    }
}
