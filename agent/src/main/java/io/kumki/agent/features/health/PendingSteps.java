package io.kumki.agent.features.health;

import io.kumki.agent.config.PasswordPair;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.dcs.cluster.Site;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question;
import io.kumki.health.Question.Answer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Names the changes on this machine that still need the operator.
 *
 * @param configFile {@code kumkictl install} leaves a file {@code installed/pending_STEP} beside it
 *     for each postponed step
 * @param volume the refusal to copy data without its volume
 */
public record PendingSteps(Optional<Path> configFile, Supplier<Optional<Finding>> volume) {
    private static final String PREFIX = "pending_";
    private static final String PASSWORDS = "passwords";

    /** A member that answers has passed these steps. */
    private static final Set<String> PASSED = Set.of("arrival", "start", "takeover");

    private static final String CONTINUE = "Run kumkictl install --continue on that machine.";

    /**
     * Blocks.
     *
     * @param rotating the roles with a {@code next_password}
     */
    List<Finding> findings(
            Optional<Site> configured, Optional<Site> siteInForce, List<Credentials> rotating) {
        List<Finding> findings =
                new ArrayList<>(
                        configFile
                                .map(file -> file.resolveSibling("installed"))
                                .filter(Files::isDirectory)
                                .map(directory -> ofInstall(directory, rotating))
                                .orElse(List.of()));
        volume.get().ifPresent(findings::add);
        if (!configured.equals(siteInForce)) {
            findings.add(
                    Check.restarts
                            .warning(
                                    "its file has "
                                            + words(configured)
                                            + ", but its agent still runs with "
                                            + words(siteInForce),
                                    "Restart its agent. PostgreSQL keeps running if you do that between kumkictl pause --wait and kumkictl resume.")
                            .answersIf(
                                    siteInForce.isPresent(), Answer.unknown, Question.site_loss));
        }
        return findings;
    }

    private static String words(Optional<Site> site) {
        return site.map(name -> "the site " + name).orElse("no site");
    }

    private static List<Finding> ofInstall(Path directory, List<Credentials> rotating) {
        // the last machine's installation rotates the passwords, and the others keep their file
        boolean rotated = rotating.stream().noneMatch(role -> role.has(PasswordPair.InForce.OLD));
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.matches(PREFIX + "\\w+"))
                    .map(name -> name.substring(PREFIX.length()))
                    .filter(step -> !PASSED.contains(step))
                    .filter(step -> !(rotated && step.equals(PASSWORDS)))
                    .sorted()
                    .map(step ->
                            Check.settings
                                    .warning(
                                            "kumkictl install has yet to " + task(step),
                                            step.equals(PASSWORDS)
                                                    ? "Install the newest bundle on each machine."
                                                    : CONTINUE)
                                    .withCode("install_pending"))
                    .toList();
        } catch (IOException e) {
            return List.of(
                    Check.settings
                            .unknown(
                                    "the steps of kumkictl install weren't checked: " + e,
                                    "Let the agent read " + directory + ".")
                            .openly("the steps of kumkictl install weren't checked"));
        }
    }

    private static String task(String step) {
        return switch (step) {
            case "access_rules" -> "update the cluster's access rules";
            case "recovery_rules" -> "replace the temporary access rules of the recovery";
            case "admission" -> "admit the Citus workers to the coordinator";
            case "etcd_start" -> "start etcd";
            case "etcd_restart" -> "restart etcd";
            case "etcd_sites", "lost_etcd_sites" -> "update etcd_sites";
            case "cross_site" -> "set synchronous_cross_site";
            case "strict_mode" ->
                    "switch synchronous_mode_strict on again, which needs a standby that streams";
            case PASSWORDS -> "put the new passwords in force";
            default -> "finish the step " + step;
        };
    }
}
