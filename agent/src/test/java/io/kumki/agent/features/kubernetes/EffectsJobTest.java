package io.kumki.agent.features.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.features.kubernetes.FakeMembers.Answer;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code effects.sh} decides by fields, whatever the texts say. */
@Tag("extra")
class EffectsJobTest {

    private static Release release;
    private FakeMembers members;

    @BeforeAll
    static void install(@TempDir Path home) throws Exception {
        release = new Release(home).apply("replicas=1");
        release.store(Release.PASSWORDS, Map.of("user-password", "unused"));
        release.store(Release.KEYS, Map.of("rest-password", "unused"));
    }

    @BeforeEach
    void start() {
        members = new FakeMembers(release, 1);
    }

    @AfterAll
    static void end() {
        release.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    10 | 'parameter_problems': ['a', 'b'], 'rejected_parameters': ['b']
                     0 | 'parameter_problems': ['postgresql parameter a'], 'rejected_parameters': []
                     0 | 'parameter_problems': ['pg_hba: no rule admits the role kumki']
                    """)
    void onlyARejectedParameterFailsTheJob(int code, String fields) throws Exception {
        members.on(".* GET /patroni.*", FakeMembers.status(", " + fields));

        assertEnds(members.job("test"), code, "a parameter didn't take effect on shop-0");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                     0 | primary | [{'check': 'newest_backup', 'ok': false}, {'check': 'archive', 'ok': true}]
                    10 | primary | [{'check': 'repository', 'ok': true}, {'check': 'archive', 'ok': false, 'text': 'WAL reaches the repository'}]
                     0 | replica | [{'check': 'repository', 'ok': true}]
                    10 | replica | {'error': 'backups are off'}
                    """)
    void theLeaderMustArchiveAndAStandbyMustReadTheRepository(int code, String role, String answer)
            throws Exception {
        members.on(".* GET /patroni.*", FakeMembers.status(", 'role': '" + role + "'"));
        members.on(".* POST /checkbackup", Answer.json(answer));

        assertEnds(withBackups(), code, "Check the values of walg");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                     0 | false | 'severity': 'warning', 'check': 'backups'
                    10 | true  | 'severity': 'note', 'check': 'backups'
                    10 | false | 'severity': 'warning', 'check': 'archiver'
                    """)
    void behindAnAllowlistTheOpenRoutesDecideAboutBackups(int code, boolean failing, String finding)
            throws Exception {
        members.on(".* POST /checkbackup", new Answer(403, ""));
        members.on(
                ".* GET /patroni.*",
                FakeMembers.status(", 'backup': {'failing': " + failing + "}"));
        members.on(".* GET /verdict", Answer.json("{'findings': [{" + finding + "}]}"));

        assertEnds(withBackups(), code, "until WAL reaches the backup repository;");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                     0 | 'code': 'pooler-hba-rules', 'problem': 'a'
                     0 | 'code': 'pooler-misfit', 'problem': 'a'
                    10 | 'problem': 'a'
                    """)
    void onlyThePoolersProblemsWithRulesOrApplicationsPass(int code, String fields)
            throws Exception {
        members.on(
                ".* GET /verdict",
                Answer.json(
                        "{'findings': [{'severity': 'warning', 'check': 'pooler', "
                                + fields
                                + "}]}"));

        assertEnds(members.job("test"), code, "until the members' verdict has no objection;");
    }

    private JobPod withBackups() throws Exception {
        return members.job("test").with("JOB_BACKUPS", "true");
    }

    private static void assertEnds(JobPod job, int code, String refusal) throws Exception {
        String log = job.withoutWaiting().exits(code);
        assertThat(log.contains(refusal)).as(log).isEqualTo(code != 0);
    }
}
