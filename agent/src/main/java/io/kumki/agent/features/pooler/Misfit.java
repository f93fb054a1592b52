package io.kumki.agent.features.pooler;

import java.util.regex.Pattern;

/**
 * A message in the server's log that shows an application which needs its session for longer than
 * one transaction.
 */
enum Misfit {
    /** Only an error puts the statement's name in quotes. Many translations use angle quotes. */
    PHP_STATEMENT(
            "(statement \\\\?\"+|[»«] ?)pdo_stmt_\\p{XDigit}",
            "prepared statement \"pdo_stmt_...\" does not exist",
            "PHP couldn't free a prepared statement, which silently rolls back its transaction, so committed rows may be missing"),
    STATEMENT(
            "prepared statement \\\\?\"++(?!pdo_stmt_)[^\\n]{1,70}\" does not exist",
            "prepared statement \"...\" does not exist",
            "a client has lost a prepared statement"),
    CURSOR(
            "cursor \\\\?\"[^\\n]{1,70}\" does not exist|[»«] ?_django_curs_",
            "cursor \"...\" does not exist",
            "a client has lost a cursor, as Django does without DISABLE_SERVER_SIDE_CURSORS"),
    /** PostgreSQL doesn't translate this warning. */
    LOCK(
            "you don't own a lock of type",
            "you don't own a lock of type",
            "a client has lost an advisory lock, so a migration may have run twice");

    private final Pattern pattern;
    private final String message;
    private final String meaning;

    /**
     * @param pattern also matches the quotes of CSV and JSON
     */
    Misfit(String pattern, String message, String meaning) {
        this.pattern = Pattern.compile(pattern);
        this.message = message;
        this.meaning = meaning;
    }

    boolean isIn(String log) {
        return pattern.matcher(log).find();
    }

    /** It has nothing from the log itself, because any client may read it. */
    String text() {
        return meaning + " (PostgreSQL logged: " + message + ")";
    }
}
