package io.kumki.agent.features.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.features.kubernetes.FakeMembers.Answer;
import io.kumki.agent.features.kubernetes.FakeMembers.Call;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The passwords in force in a cluster of {@link FakeMembers}, which change as {@code
 * docs/tasks/security.md} describes. The last member's files are late: a change of the Secret
 * reaches them only after one more reload. {@code ContainerSuccessIT} uses a real agent.
 */
final class FakePasswords {

    private static final List<String> ROLES = List.of("agent", "replication");

    /** Runs after a member or the roles got other passwords, and before the Job has the answer. */
    volatile Runnable afterChange = () -> {};

    private final Release release;
    private final boolean standalone;
    private final Map<String, String> roles = new HashMap<>();
    private final List<Map<String, String>> loaded = new ArrayList<>();
    private Map<String, String> lateFiles;

    /** The members start with the Secret as it is now. A single one is a server without etcd. */
    FakePasswords(Release release, FakeMembers members, int count) {
        this.release = release;
        this.standalone = count == 1;
        this.lateFiles = files();
        setRoles(lateFiles, "-password");
        for (int number = 0; number < count; number++) {
            int member = number;
            loaded.add(lateFiles);
            members.on("shop-" + member + " POST /reload", call -> reload(member, call));
        }
        members.on("kumkictl passwords rotate --force", _ -> rotate());
        members.on("psql -Xw .*", call -> login("agent", call));
        members.on("psql -Xw -U replicator .*", call -> login("replication", call));
    }

    /** No member is locked out, now or after its restart, and a new Job can reach each one. */
    synchronized void assertNoneIsLost() {
        Map<String, String> secret = release.secret(Release.KEYS);
        for (Map<String, String> member : loaded) {
            assertThat(member.get("rest-password"))
                    .as("the Secret has each member's REST password")
                    .isIn(secret.get("rest-password"), secret.get("rest-former-password"));
        }
        if (standalone) {
            return; // it sets its roles' passwords itself, without a login
        }
        for (Map<String, String> files :
                Stream.concat(loaded.stream(), Stream.of(secret, lateFiles)).toList()) {
            roles.forEach((role, password) ->
                    assertThat(password)
                            .as("the password of the role %s", role)
                            .isIn(
                                    files.get(role + "-password"),
                                    files.get(role + "-next-password")));
        }
    }

    /**
     * The roles and the Secret have only the wanted passwords. A late member may have a role's
     * password only as its next one, which it also uses.
     */
    synchronized void assertRotated() {
        Map<String, String> wanted = release.secret(Release.PASSWORDS);
        roles.forEach(
                (role, password) -> assertThat(password).isEqualTo(wanted.get(role + "-password")));
        Map<String, String> needed = files();
        ROLES.forEach(role -> needed.remove(role + "-password"));
        assertThat(loaded).allSatisfy(files -> assertThat(files).containsAllEntriesOf(needed));
        files().forEach((key, password) ->
                assertThat(password).as(key).isEqualTo(wanted.get(key.replace("-next", ""))));
        assertThat(release.secret(Release.KEYS)).doesNotContainKey("rest-former-password");
    }

    private Map<String, String> files() {
        Map<String, String> files = release.secret(Release.KEYS);
        files.keySet().removeIf(key -> !key.endsWith("-password") || key.contains("former"));
        return files;
    }

    private synchronized Answer reload(int member, Call call) {
        if (!call.restPassword().equals(loaded.get(member).get("rest-password"))) {
            return new Answer(401, "");
        }
        Map<String, String> files = files();
        if (member == loaded.size() - 1) {
            files = lateFiles;
            lateFiles = files();
        }
        if (standalone) {
            setRoles(files, "-password");
        }
        if (!files.equals(loaded.set(member, files))) {
            afterChange.run();
        }
        return new Answer(202, "");
    }

    private synchronized Answer rotate() {
        long kinds =
                loaded.stream()
                        .map(files ->
                                ROLES.stream()
                                        .map(role -> files.get(role + "-next-password"))
                                        .toList())
                        .distinct()
                        .count();
        if (kinds > 1) {
            return Answer.FAILURE;
        }
        Map<String, String> before = Map.copyOf(roles);
        setRoles(loaded.getFirst(), "-next-password");
        if (!roles.equals(before)) {
            afterChange.run();
        }
        return Answer.SUCCESS;
    }

    private void setRoles(Map<String, String> files, String suffix) {
        ROLES.forEach(role -> roles.put(role, files.getOrDefault(role + suffix, "")));
    }

    private synchronized Answer login(String role, Call call) {
        return call.sqlPassword().equals(roles.get(role)) ? Answer.SUCCESS : Answer.FAILURE;
    }
}
