package io.kumki.agent.features.kubernetes;

import static io.kumki.agent.features.kubernetes.Release.KEYS;
import static io.kumki.agent.features.kubernetes.Release.PASSWORDS;
import static io.kumki.agent.features.kubernetes.Release.TWO_MEMBERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.features.kubernetes.FakeMembers.Answer;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Job "apply" changes the agents' passwords with {@code rotate.sh}. */
@Tag("extra")
class RotationJobTest {

    private static final Map<String, String> NEW =
            Map.of("agent-password", "a2", "replication-password", "r2", "rest-password", "t2");

    /** The Secrets after an installation, by their paths. */
    private static final Map<String, JsonObject> INSTALLED = new TreeMap<>();

    private Release release;
    private FakeMembers members;

    @BeforeAll
    static void makeKeys(@TempDir Path home) throws Exception {
        try (Release first = new Release(home)) {
            first.apply(TWO_MEMBERS).job("keys").exits(0);
            for (String name : List.of(PASSWORDS, KEYS, "shop-app-login")) {
                JsonObject secret = first.api.objects.get(Release.SECRETS + name).orElseThrow();
                secret.getJsonObject("metadata").remove("resourceVersion");
                INSTALLED.put(Release.SECRETS + name, secret);
            }
        }
    }

    @BeforeEach
    void start(@TempDir Path home) {
        release = new Release(home);
        members = new FakeMembers(release, 2);
    }

    @AfterEach
    void end() {
        release.close();
    }

    @Test
    void aJobThatIsKilledAfterEachChangeLosesNoPasswordAndFinishes() throws Exception {
        FakePasswords passwords = install(TWO_MEMBERS, 2);
        Map<String, String> wantedBefore = release.secret(PASSWORDS);
        Map<String, String> keysBefore = release.secret(KEYS);
        release.apply(TWO_MEMBERS + ",database.passwordRotation=first");

        int kills = 0;
        JobPod.Result result;
        do {
            JobPod pod = members.job("apply");
            passwords.afterChange = pod::kill;
            release.api.writes =
                    write -> {
                        if (write.apply()) {
                            pod.kill();
                        }
                        write.answer();
                    };
            result = pod.run();
            passwords.assertNoneIsLost();
        } while (result.code() == JobPod.KILLED && ++kills < 20);

        assertThat(result.code()).as(result.output()).isZero();
        assertThat(kills).as("4 writes, 2 reloads of each member, and the roles").isEqualTo(9);
        passwords.assertRotated();
        assertThat(wantedBefore.keySet())
                .filteredOn(key -> !release.secret(PASSWORDS).containsValue(wantedBefore.get(key)))
                .containsExactlyInAnyOrderElementsOf(NEW.keySet());
        keysBefore.keySet().removeIf(key -> key.endsWith("-password"));
        assertThat(release.secret(KEYS)).containsAllEntriesOf(keysBefore);
    }

    @Test
    void eachStageIsStoredOnceAfterAConflictAndALostAnswer() throws Exception {
        FakePasswords passwords = install(TWO_MEMBERS, 2);
        release.store(PASSWORDS, NEW);
        AtomicInteger writes = new AtomicInteger();
        AtomicInteger lost = new AtomicInteger();
        release.api.writes =
                write -> {
                    // one write creates the Secret, one completes its keys, and each stage needs
                    // three
                    if (write.path.endsWith(KEYS) && writes.incrementAndGet() % 3 == 0) {
                        release.store(KEYS, Map.of("other-" + release.api.conflicts, "kept"));
                    }
                    if (write.apply()) {
                        lost.incrementAndGet();
                        write.loseAnswer();
                    } else {
                        write.answer();
                    }
                };

        JobPod.Result result = members.job("apply").run();

        passwords.assertNoneIsLost();
        assertThat(result.code()).as(result.output()).isZero();
        passwords.assertRotated();
        assertThat(release.api.conflicts).hasValue(3);
        assertThat(lost).hasValue(3);
        assertThat(release.secret(KEYS)).containsKeys("other-0", "other-1", "other-2");
    }

    @Test
    void aRotationThatCannotSetTheRolesKeepsTheOldPasswordsAndALaterOneFollowsIt()
            throws Exception {
        FakePasswords passwords = install(TWO_MEMBERS, 2);
        Map<String, String> before = release.secret(KEYS);
        release.store(PASSWORDS, NEW);
        assertThat(members.job("apply").withoutWaiting().exits(JobPod.REFUSED))
                .contains("until the agents' roles have their new passwords");
        before.keySet().removeIf(key -> key.contains("-next-"));
        assertThat(release.secret(KEYS)).containsAllEntriesOf(before);

        release.store(PASSWORDS, Map.of("agent-password", "a3"));
        members.job("apply").exits(0);

        passwords.assertRotated();
    }

    @Test
    void theJobReadsTheConfigurationWithThePassword() throws Exception {
        install(TWO_MEMBERS, 2);
        List<String> sent = new CopyOnWriteArrayList<>();
        members.on(
                ".* GET /config",
                call -> {
                    sent.add(call.restPassword());
                    return Answer.json("{'ttl': 30}");
                });

        members.job("apply").exits(0);

        assertThat(sent).containsOnly(release.secret(KEYS).get("rest-password"));
    }

    @Test
    void aSingleServerNeedsOnlyReloads() throws Exception {
        FakePasswords passwords = install("standalone=true", 1);
        release.store(PASSWORDS, Map.of("agent-password", "a2"));

        members.job("apply").exits(0);

        passwords.assertRotated();
        assertThat(members.calls).noneMatch(call -> call.startsWith("kumkictl"));
    }

    @Test
    void theRestPasswordStaysIfAMemberShutsTheJobOut() throws Exception {
        install(TWO_MEMBERS, 2);
        Map<String, String> before = release.secret(KEYS);
        release.store(PASSWORDS, Map.of("rest-password", "t2"));
        members.on("shop-1 POST /reload", new Answer(403, ""));

        assertThat(members.job("apply").withoutWaiting().exits(JobPod.REFUSED))
                .contains("shop-1 answers POST /reload with: HTTP/1.0 403");

        assertThat(release.secret(KEYS)).isEqualTo(before);
    }

    private FakePasswords install(String values, int count) throws Exception {
        INSTALLED.forEach(release.apply(values).api.objects::merge);
        return new FakePasswords(release, members, count);
    }
}
