package io.kumki.agent.features.citus;

/** What a server says about its Citus database. */
sealed interface ServerReport {

    /**
     * @param version of the extension, such as {@code 12.1-1}
     * @param group the group that its data belongs to; 0 also for a server that was never
     *     registered
     * @param shards of its own, without the copies of reference tables that every worker has
     * @param commitsWait whether it requires a synchronous standby and has none
     */
    record Citus(String version, int group, long shards, boolean commitsWait)
            implements ServerReport {}

    record NoDatabase() implements ServerReport {}

    record NoExtension() implements ServerReport {}

    record LoginRefused(String error) implements ServerReport {}

    record NoAnswer(String error) implements ServerReport {}
}
