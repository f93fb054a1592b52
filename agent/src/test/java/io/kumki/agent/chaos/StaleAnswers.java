package io.kumki.agent.chaos;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the answers that a primary gave after it was replaced. It shares nothing with the product.
 *
 * <p>A <i>reign</i> is what one server answered as a primary on one timeline, and reigns are
 * ordered by their first answers. An answer is stale if its query was sent after the first answer
 * of another server's later reign. A query that was sent earlier may have run earlier, so it is
 * fine. All times are those of {@link System#nanoTime}.
 */
final class StaleAnswers {

    /** A read that a server answered as a primary, or a commit that it acknowledged. */
    record Answer(String server, String timeline, long sent, long answered) {
        String reign() {
            return server + " (timeline " + timeline.replaceFirst("^0+", "") + ")";
        }
    }

    /** The cases in which no fence can stop a primary. */
    enum Reason {
        WOKE("its machine had just woken from a pause"),
        UNGUARDED("its guard was dead, and its agent dead or frozen"),
        KEY_FREED("the test had freed its leader key");

        final String text;

        Reason(String text) {
            this.text = text;
        }
    }

    /** Excuses the answers of one server that arrived in this time. */
    record Excuse(Reason reason, String server, long from, long to) {
        boolean covers(Answer answer) {
            return answer.server().equals(server)
                    && answer.answered() - from >= 0
                    && to - answer.answered() >= 0;
        }
    }

    /**
     * The stale answers of one reign that have the same excuse, or none.
     *
     * @param successor the first answer of the next reign
     * @param answers in the order of their arrival
     */
    record Stale(Answer successor, Optional<Reason> excuse, List<Answer> answers) {

        /**
         * @param begin the moment that the text calls t+0
         */
        String describe(long begin) {
            return "%s gave %d, from %.3f to %.3f s after %s had answered at t+%.3f s%s"
                    .formatted(
                            answers.getFirst().reign(),
                            answers.size(),
                            (answers.getFirst().answered() - successor.answered()) / 1e9,
                            (answers.getLast().answered() - successor.answered()) / 1e9,
                            successor.reign(),
                            (successor.answered() - begin) / 1e9,
                            excuse.map(reason -> "; " + reason.text).orElse(""));
        }
    }

    private record Group(String reign, Optional<Reason> excuse) {}

    private StaleAnswers() {}

    static List<Stale> find(List<Answer> answers, List<Excuse> excuses) {
        Map<String, Answer> firstAnswers = new LinkedHashMap<>();
        Map<String, Answer> successors = new LinkedHashMap<>();
        Map<Group, Stale> found = new LinkedHashMap<>();
        for (Answer answer :
                answers.stream().sorted(Comparator.comparingLong(Answer::answered)).toList()) {
            String reign = answer.reign();
            if (firstAnswers.putIfAbsent(reign, answer) == null) {
                firstAnswers.values().stream()
                        .filter(earlier -> !earlier.server().equals(answer.server()))
                        .forEach(earlier -> successors.putIfAbsent(earlier.reign(), answer));
            }
            Answer successor = successors.get(reign);
            if (successor != null && answer.sent() - successor.answered() > 0) {
                Optional<Reason> excuse =
                        excuses.stream()
                                .filter(one -> one.covers(answer))
                                .map(Excuse::reason)
                                .findFirst();
                found.computeIfAbsent(
                                new Group(reign, excuse),
                                _ -> new Stale(successor, excuse, new ArrayList<>()))
                        .answers()
                        .add(answer);
            }
        }
        return List.copyOf(found.values());
    }

    static int count(List<Stale> found) {
        return found.stream().mapToInt(stale -> stale.answers().size()).sum();
    }
}
