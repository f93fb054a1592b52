package io.kumki.agent.features.health;

import io.kumki.common.sql.Sql;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The libraries that the local server can load. Calls block. */
record Libraries(List<Path> directories) {

    static Libraries of(Connection connection) throws SQLException {
        String own =
                Sql.value(connection, "SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'")
                        .orElseThrow();
        String path = "$libdir:" + Sql.value(connection, "SHOW dynamic_library_path").orElse("");
        return new Libraries(
                Stream.of(path.replace("$libdir", own).split(":", -1))
                        .filter(directory -> !directory.isEmpty())
                        .map(Path::of)
                        .toList());
    }

    /** PostgreSQL 18 also searches the path for a name that begins with its own directory. */
    boolean has(String library) {
        String name = library.replaceFirst("^\\$libdir/", "");
        return directories.stream()
                .flatMap(directory -> Stream.of(name, name + ".so").map(directory::resolve))
                .anyMatch(Files::isRegularFile);
    }

    List<String> names() {
        return directories.stream()
                .map(Path::toFile)
                .map(File::list)
                .filter(Objects::nonNull)
                .flatMap(Stream::of)
                .filter(name -> name.endsWith(".so"))
                .distinct()
                .sorted()
                .toList();
    }
}
