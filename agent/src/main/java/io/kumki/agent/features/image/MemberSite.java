package io.kumki.agent.features.image;

import io.kumki.dcs.cluster.CrossSite;
import io.kumki.dcs.cluster.LenientValues;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The member's site, and what a new cluster makes of it. */
final class MemberSite {

    private MemberSite() {}

    /** Must follow {@link Modes#apply}, which may turn synchronous replication on. */
    static void apply(Draft draft) throws IOException {
        if (draft.at("site") == null && !hasEmptyFile(draft)) {
            draft.copy(Variable.DEFAULT_SITE, "site");
        }
        // Only a new cluster reads this section, so no upgrade makes commits slower.
        if (draft.at("site") != null && startsSynchronous(draft)) {
            draft.setDefault(
                    "bootstrap.dcs.synchronous_cross_site", CrossSite.PREFER_REMOTE.word());
        }
    }

    /** The chart leaves the file empty on a node without a zone. */
    private static boolean hasEmptyFile(Draft draft) throws IOException {
        Path file = Path.of(draft.environment().getOrDefault(Variable.DEFAULT_SITE + "_FILE", ""));
        return Files.isRegularFile(file) && Files.size(file) == 0;
    }

    private static boolean startsSynchronous(Draft draft) {
        return draft.text("bootstrap.dcs.synchronous_mode")
                .filter(mode ->
                        mode.equalsIgnoreCase("quorum") || LenientValues.bool(mode).orElse(false))
                .isPresent();
    }
}
