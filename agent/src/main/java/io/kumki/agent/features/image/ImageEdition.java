package io.kumki.agent.features.image;

import io.kumki.dcs.cluster.ChangedDefault;
import io.kumki.dcs.cluster.ClusterSetting;
import io.kumki.dcs.cluster.Edition;

/**
 * The edition of the cluster that this container would create. It changes only {@code
 * bootstrap.dcs}, so an existing cluster keeps its behaviour, also on a new member.
 */
record ImageEdition(Draft draft, Edition edition) {

    private static final String DCS = "bootstrap.dcs.";

    /** Records the edition of the variable, or else that of the file. */
    static ImageEdition choose(Draft draft) {
        String path = DCS + ClusterSetting.EDITION.key();
        // a member without this section must never create a cluster
        if (draft.at("bootstrap") != null) {
            draft.choice(Variable.KUMKI_EDITION, Edition.names())
                    .ifPresent(name -> draft.set(path, name, Variable.KUMKI_EDITION.name()));
            draft.setDefault(path, Edition.UNNAMED.toString());
        }
        return new ImageEdition(draft, Edition.parse(draft.at(path)).orElse(Edition.UNNAMED));
    }

    /** Turns the setting on if the edition has this default. */
    void apply(ChangedDefault change, ClusterSetting setting) {
        if (edition.has(change) && draft.at("bootstrap") != null) {
            draft.setDefault(DCS + setting.key(), true);
        }
    }
}
