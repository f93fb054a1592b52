package io.kumki.health;

import io.kumki.dcs.cluster.Member;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Asks several members at once, so that dead ones cost one time-out in all. */
public final class Parallel {

    private Parallel() {}

    /** The results keep the order of the members. */
    public static <T> Map<Member, T> ask(List<Member> members, Function<Member, T> question) {
        Map<Member, CompletableFuture<T>> running = new LinkedHashMap<>();
        members.forEach(member ->
                running.put(
                        member,
                        CompletableFuture.supplyAsync(
                                () -> question.apply(member), Thread::startVirtualThread)));
        Map<Member, T> answers = new LinkedHashMap<>();
        running.forEach((member, answer) -> answers.put(member, answer.join()));
        return answers;
    }
}
