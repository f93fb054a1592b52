package io.kumki.agent.features.citus;

import java.util.Optional;

/**
 * Whether a server may enter {@code pg_dist_node}. Pure; a refusal names the remedy.
 *
 * <p>{@code citus_add_node} replaces the server's Citus tables and metadata with the coordinator's.
 * So a server is added only after it has shown that it holds no shards.
 *
 * @param user the superuser
 * @param version of the coordinator's extension
 */
record Admission(String database, String user, String version) {

    /** For the primary of a group that has no row yet. */
    Optional<String> refusesNew(NodeAddress address, ServerReport report) {
        if (report instanceof ServerReport.Citus citus && citus.shards() > 0) {
            return Optional.of(
                    address
                            + " already holds shards of group "
                            + citus.group()
                            + ", and registering it would make them unreachable. Correct its scope and citus.group, or give it an empty data directory");
        }
        return unusable(address, report);
    }

    /**
     * For the next primary of a registered group. A server that doesn't answer passes, because the
     * row's old address is certainly wrong.
     */
    Optional<String> refusesSuccessor(NodeRow primary, NodeAddress address, ServerReport report) {
        return switch (report) {
            case ServerReport.Citus citus ->
                    hasDataOf(primary, citus) || primary.metadata() == NodeRow.Metadata.NONE
                            ? Optional.empty()
                            : Optional.of(
                                    address
                                            + " doesn't have the data of group "
                                            + primary.group()
                                            + ", so this group number is taken by other data. Restore the group's data, or give the new nodes an unused citus.group");
            case ServerReport.NoDatabase _, ServerReport.NoExtension _ -> unusable(address, report);
            case ServerReport.LoginRefused _, ServerReport.NoAnswer _ -> Optional.empty();
        };
    }

    /**
     * The number alone is no proof: Citus writes it to any server that answers at a row's address.
     */
    static boolean hasDataOf(NodeRow primary, ServerReport.Citus server) {
        return server.group() == primary.group() && (primary.shards() == 0 || server.shards() > 0);
    }

    /** Why Citus can't work with this server. */
    Optional<String> unusable(NodeAddress address, ServerReport report) {
        return switch (report) {
            case ServerReport.Citus citus ->
                    release(citus.version()).equals(release(version))
                            ? Optional.empty()
                            : Optional.of(
                                    address
                                            + " has Citus "
                                            + citus.version()
                                            + ", but the coordinator has "
                                            + version
                                            + ". Install the same version on all nodes, then run ALTER EXTENSION citus UPDATE");
            case ServerReport.NoDatabase _ ->
                    Optional.of(
                            address
                                    + " has no database \""
                                    + database
                                    + "\". Set the same citus.database on all nodes, or create the database there");
            case ServerReport.NoExtension _ ->
                    Optional.of(
                            address
                                    + " has no Citus extension in database \""
                                    + database
                                    + "\". Run CREATE EXTENSION citus there");
            case ServerReport.LoginRefused(String error) ->
                    Optional.of(
                            address
                                    + " refuses the coordinator ("
                                    + error
                                    + "). "
                                    + accessRemedy("COORDINATOR_ADDRESS"));
            case ServerReport.NoAnswer(String error) ->
                    Optional.of(
                            address
                                    + " doesn't answer the coordinator ("
                                    + error
                                    + "). Check its postgresql.listen and postgresql.connect_address");
        };
    }

    /** Why the local server can't be the coordinator. */
    static String notACoordinator(String database, ServerReport report) {
        return switch (report) {
            case ServerReport.Citus citus ->
                    "citus.group is 0, but this data belongs to worker group "
                            + citus.group()
                            + ". Correct citus.group";
            case ServerReport.NoDatabase _ ->
                    "the coordinator has no database \""
                            + database
                            + "\". Correct citus.database, or create the database";
            case ServerReport.NoExtension _ ->
                    "the coordinator has no Citus extension in database \""
                            + database
                            + "\". Run CREATE EXTENSION citus there";
            case ServerReport.LoginRefused(String error) ->
                    "the coordinator refuses its agent ("
                            + error
                            + "). Admit the superuser to this database in postgresql.pg_hba";
            case ServerReport.NoAnswer(String error) ->
                    "the coordinator doesn't answer its agent: " + error;
        };
    }

    String noAccess(NodeAddress from, NodeAddress to) {
        String host = from.host();
        String mask = host.contains(":") ? "/128" : host.matches("[0-9.]+") ? "/32" : "";
        return from + " can't connect to " + to + ". " + accessRemedy(host + mask);
    }

    private String accessRemedy(String client) {
        return "Its postgresql.pg_hba needs a rule such as \"host "
                + database
                + " "
                + user
                + " "
                + client
                + " scram-sha-256\". The superuser's password must be the same on all nodes and in pg_dist_authinfo";
    }

    private static String release(String version) {
        return version.replaceFirst("-.*", "");
    }
}
