package io.kumki.ctl.install.update;

import io.kumki.ctl.setup.Passwords;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** One role's section of {@code postgresql.authentication} in a machine's file. */
record RolePasswords(NodeFile file, Passwords.Use use) {

    String key(String name) {
        return "postgresql.authentication." + use + "." + name;
    }

    String role() {
        return file.value(key("username")).orElse("postgres");
    }

    Optional<String> password() {
        return file.value(key("password"));
    }

    Optional<String> next() {
        return file.value(key("next_password"));
    }

    /** The one that the role has after a rotation. */
    Optional<String> newest() {
        return next().or(this::password);
    }

    List<String> both() {
        return Stream.concat(password().stream(), next().stream()).toList();
    }

    NodeFile withPair(String password, String next) {
        return file.with(key("password"), password, key("password"))
                .with(key("next_password"), next, key("password"));
    }

    NodeFile withOnly(String password) {
        return file.with(key("password"), password, key("password")).without(key("next_password"));
    }

    /** Without the file's text, which has the passwords. */
    @Override
    public String toString() {
        return use.name();
    }
}
