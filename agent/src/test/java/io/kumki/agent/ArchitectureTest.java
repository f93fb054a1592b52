package io.kumki.agent;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Who may know whom: dependencies point down the table of docs/dev/code-map.md, never up. */
class ArchitectureTest {

    private static final JavaClasses KUMKI =
            new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    .withImportOption(location -> !location.contains("-tests.jar"))
                    .importPackages("io.kumki");

    @Test
    void theClassesOfAllLayersAreLookedAt() {
        assertThat(KUMKI.contain("io.kumki.ha.Rules")).isTrue();
        assertThat(KUMKI.contain("io.kumki.dcs.cluster.ClusterView")).isTrue();
        assertThat(KUMKI.contain("io.kumki.restapi.NodeView")).isTrue();
        assertThat(KUMKI.contain("io.kumki.ctl.Main")).isTrue();
    }

    @Test
    void theClusterRecordsKnowOnlyTheJdk() {
        noClasses()
                .that()
                .resideInAPackage("io.kumki.dcs.cluster..")
                .should()
                .dependOnClassesThat(
                        not(
                                resideInAnyPackage(
                                        "java..", "org.jspecify..", "io.kumki.dcs.cluster..")))
                .check(KUMKI);
    }

    @Test
    void theDecisionCoreKnowsOnlyTheClusterRecords() {
        noClasses()
                .that()
                .resideInAPackage("io.kumki.ha..")
                .should()
                .dependOnClassesThat(
                        not(
                                resideInAnyPackage(
                                        "java.lang..",
                                        "java.util..",
                                        "java.time..",
                                        "java.net",
                                        "java.math",
                                        "org.jspecify..",
                                        "io.kumki.dcs.cluster..",
                                        "io.kumki.ha..")))
                .check(KUMKI);
    }

    @Test
    void coreAndRecordsHaveNoClockNoThreadsAndNoChance() {
        noClasses()
                .that()
                .resideInAnyPackage("io.kumki.ha..", "io.kumki.dcs.cluster..")
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(System.class, Thread.class, Clock.class, UUID.class)
                .orShould()
                .dependOnClassesThat()
                .haveSimpleNameEndingWith("Random")
                .orShould()
                .dependOnClassesThat()
                .resideInAPackage("java.util.concurrent..")
                .orShould()
                .accessTargetWhere(target(owner(type(Instant.class))).and(target(name("now"))))
                .check(KUMKI);
    }

    @Test
    void theRestApiDoesNotKnowTheAgent() {
        noClasses()
                .that()
                .resideInAPackage("io.kumki.restapi..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.kumki.agent..", "io.kumki.ctl..")
                .check(KUMKI);
    }

    @Test
    void theStoreKnowsNobodyAboveIt() {
        noClasses()
                .that()
                .resideInAPackage("io.kumki.dcs..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.kumki.agent..",
                        "io.kumki.ctl..",
                        "io.kumki.restapi..",
                        "io.kumki.config..",
                        "io.kumki.health..")
                .check(KUMKI);
    }

    @Test
    void theAgentKnowsNoClientOfTheStoreButThePort() {
        noClasses()
                .that()
                // everything but the composition root
                .resideInAPackage("io.kumki.agent.*..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.kumki.dcs.etcd..", "io.etcd..", "io.grpc..", "io.kumki.ctl..")
                .check(KUMKI);
    }

    @Test
    void noPackageOfAnyModuleIsInACycle() {
        slices().matching("io.kumki.(**)").should().beFreeOfCycles().check(KUMKI);
    }

    @Test
    void theAgentsPackagesHaveNoCycles() {
        slices().matching("io.kumki.agent.(*)..").should().beFreeOfCycles().check(KUMKI);
    }

    @Test
    void theFeaturesHaveNoCycles() {
        slices().matching("io.kumki.agent.features.(*)..").should().beFreeOfCycles().check(KUMKI);
    }

    /** A new package counts as the core, unless it is below {@code features}. */
    @Test
    void theCoreUsesNeitherAFeatureNorTheWiring() {
        String[] others = {
            "io.kumki.agent.features..",
            "io.kumki.agent",
            "io.kumki.agent.api..",
            "io.kumki.agent.start.."
        };
        noClasses()
                .that()
                .resideOutsideOfPackages(others)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(others)
                .check(KUMKI);
    }

    /** Each of the two programs has its {@code Main}. */
    @Test
    void noTwoClassesShareAName() {
        assertThat(
                        KUMKI.stream()
                                .filter(JavaClass::isTopLevelClass)
                                .map(JavaClass::getSimpleName)
                                .filter(name -> !name.matches("Main|package-info")))
                .doesNotHaveDuplicates();
    }

    @Test
    void noPackageUsesTheCompositionRoot() {
        noClasses()
                .that()
                .resideInAPackage("io.kumki.agent.*..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.kumki.agent")
                .check(KUMKI);
    }

    @Test
    void theDocumentListsExactlyTheAgentsPackages() throws IOException {
        var listed =
                Pattern.compile("(?m)^\\| `((?:agent|ha)[a-z.]*)`")
                        .matcher(Files.readString(Path.of("../docs/dev/code-map.md")))
                        .results()
                        .map(row -> "io.kumki." + row.group(1));

        assertThat(listed)
                .hasSameElementsAs(
                        KUMKI.stream()
                                .map(type -> type.getPackageName())
                                .filter(name -> name.matches("io.kumki.(agent|ha).*"))
                                .distinct()
                                .toList());
    }

    @Test
    void neighboursDoNotKnowTheLoop() {
        noClasses()
                .that()
                .resideInAnyPackage("io.kumki.agent.postgres..", "io.kumki.agent.config..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.kumki.agent.node..")
                .check(KUMKI);
    }

    /** The default zone is UTC in both programs, so it isn't the one that people expect. */
    @Test
    void theLocalTimeZoneIsReadInOnePlace() {
        noClasses()
                .that()
                .doNotHaveSimpleName("JavaDefaults")
                .should()
                .callMethod(ZoneId.class, "systemDefault")
                .orShould()
                .callMethod(Clock.class, "systemDefaultZone")
                .check(KUMKI);
    }

    /** The others move across volumes, mustn't replace a file, or rotate the log. */
    @Test
    void filesAreRenamedInOnePlace() {
        noClasses()
                .that()
                .haveNameNotMatching(
                        ".*\\.(AtomicFiles|SetAside|ConfigFiles|LogFile|DebianTakeover)")
                .should()
                .callMethod(Files.class, "move", Path.class, Path.class, CopyOption[].class)
                .check(KUMKI);
    }
}
