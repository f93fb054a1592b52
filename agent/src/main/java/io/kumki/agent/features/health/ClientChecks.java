package io.kumki.agent.features.health;

import io.kumki.agent.features.health.ClientAccess.Client;
import io.kumki.agent.features.health.ClientAccess.Obstacle;
import io.kumki.agent.features.health.ClientAccess.Source;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question;
import io.kumki.health.Question.Answer;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reports the clients that can no longer log in or write. Thread-safe.
 *
 * <p>The catalogs don't say whether that is on purpose. So only a change is a warning: a client
 * that could write within the last hour. After that, a blocked owner is a note. That note still
 * denies the "yes" if no application can write at all.
 */
final class ClientChecks {

    private static final Duration ALARM = Duration.ofHours(1);
    private static final Duration EXPIRY_WARNING = Duration.ofDays(7);
    private static final int MOST_REMEMBERED = 1000;
    private static final int MOST_REPORTED = 10;

    /** When each client was last seen with a session and no obstacle, the oldest first. */
    private final LinkedHashMap<Client, Long> workedNanos = new LinkedHashMap<>();

    /** The clients that could write lately. */
    synchronized List<Client> earlier(long nowNanos) {
        workedNanos.values().removeIf(then -> nowNanos - then >= ALARM.toNanos());
        return List.copyOf(workedNanos.keySet());
    }

    synchronized List<Finding> of(List<ClientAccess> all, long nowNanos) {
        all.stream()
                .filter(one -> one.client().source() == Source.SESSION && one.obstacle().isEmpty())
                .forEach(one -> workedNanos.putLast(one.client().as(Source.EARLIER), nowNanos));
        while (workedNanos.size() > MOST_REMEMBERED) {
            workedNanos.pollFirstEntry();
        }
        Set<String> owned =
                all.stream()
                        .map(ClientAccess::client)
                        .filter(client -> !client.source().wasSeen())
                        .map(Client::database)
                        .collect(Collectors.toSet());
        boolean anyWrites =
                owned.isEmpty()
                        || all.stream()
                                .anyMatch(one ->
                                        one.obstacle().isEmpty()
                                                && owned.contains(one.client().database()));
        Map<String, Finding> worst = new LinkedHashMap<>();
        for (ClientAccess one : all) {
            finding(one, anyWrites)
                    .ifPresent(found ->
                            worst.merge(
                                    subject(one.client()),
                                    found,
                                    (a, b) -> a.severity().compareTo(b.severity()) <= 0 ? a : b));
        }
        return worst.values().stream()
                .sorted(Comparator.comparing(Finding::severity))
                .limit(MOST_REPORTED)
                .toList();
    }

    private static Optional<Finding> finding(ClientAccess access, boolean anyWrites) {
        Source source = access.client().source();
        if (access.obstacle().isEmpty()) {
            // other roles may be short-lived on purpose
            return access.expiresIn()
                    .filter(left -> source == Source.OWNER && left.compareTo(EXPIRY_WARNING) < 0)
                    .map(left -> expiresSoon(access.client(), left));
        }
        if (source == Source.POSSIBLE && anyWrites) {
            return Optional.empty();
        }
        Obstacle obstacle = access.obstacle().get();
        String problem = subject(access.client()) + " can't write, because " + obstacle.text();
        String open = "a client can't write, because " + obstacle.text();
        boolean justExpired =
                obstacle == Obstacle.expired
                        && access.expiresIn()
                                .filter(left -> left.abs().compareTo(ALARM) < 0)
                                .isPresent();
        if (source == Source.EARLIER || justExpired) {
            return Optional.of(
                    Check.clients
                            .warning(
                                    problem,
                                    remedy(obstacle)
                                            + " If this is on purpose, the warning ends within an hour.")
                            .answers(Answer.at_risk, Question.write)
                            .openly(open));
        }
        if (source == Source.SESSION && obstacle == Obstacle.read_only) {
            return Optional.empty();
        }
        return Optional.of(
                Check.clients
                        .note(problem, remedy(obstacle))
                        .answersIf(!anyWrites, Answer.at_risk, Question.write)
                        .openly(open));
    }

    private static Finding expiresSoon(Client owner, Duration left) {
        return Check.clients
                .warning(
                        "the password of the role "
                                + owner.role()
                                + " expires in "
                                + Amounts.time(left),
                        remedy(Obstacle.expired))
                .openly("the password of a database's owner expires soon");
    }

    private static String subject(Client client) {
        return (client.role().isEmpty() ? "a client" : "the role " + client.role())
                + " in the database "
                + client.database();
    }

    private static String remedy(Obstacle obstacle) {
        return switch (obstacle) {
            case closed -> "Change ALLOW_CONNECTIONS or CONNECTION LIMIT with ALTER DATABASE.";
            case no_login -> "Change LOGIN or CONNECTION LIMIT with ALTER ROLE.";
            case expired -> "Change VALID UNTIL with ALTER ROLE.";
            case no_privilege -> "Run GRANT CONNECT ON DATABASE.";
            case no_rule -> "Add a rule to postgresql.pg_hba.";
            case read_only ->
                    "Reset default_transaction_read_only with ALTER DATABASE or ALTER ROLE.";
        };
    }
}
