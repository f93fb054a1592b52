package io.kumki.agent.features.image;

import io.kumki.agent.config.ImageSetup.Sourced;
import java.nio.file.Files;
import java.util.List;

/** The defaults of an image that was built with {@code POSTGIS=yes}. */
final class PostGis {

    private static final String ORIGIN = "the PostGIS variant";

    private PostGis() {}

    /** Returns the extensions that the first start creates, unless the user lists others. */
    static List<String> apply(Draft draft, Container container, Parameters parameters) {
        if (Files.notExists(container.file("/opt/kumki/image/postgis"))) {
            return List.of();
        }
        // an older version in the image may lack pg_cron
        if (new MajorChoice(draft).hasLibrary("pg_cron")) {
            parameters.suggest("shared_preload_libraries", new Sourced("pg_cron", ORIGIN));
        }
        // PostGIS reads this variable itself. Other drivers let any role open files and URLs.
        if (!draft.environment().containsKey("POSTGIS_GDAL_ENABLED_DRIVERS")) {
            parameters.suggest(
                    "postgis.gdal_enabled_drivers", new Sourced("GTiff PNG JPEG", ORIGIN));
        }
        return draft.get(Variable.POSTGRES_MULTIPLE_EXTENSIONS).isPresent()
                ? List.of()
                : List.of("postgis", "postgis_topology", "postgis_raster", "pgrouting", "hstore");
    }
}
