package io.kumki.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.CommandLineUnderTest.Result;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class HelpTest {

    private static final Pattern WORD = Pattern.compile("(?<=')[^']+(?=')|[^' ]+");

    private static CommandLineUnderTest kumkictl() {
        return new CommandLineUnderTest(new FakeStore().asBatman());
    }

    private static Result run(String line) {
        return kumkictl().run(line.split(" ", -1));
    }

    static Stream<String> commands() {
        return below(kumkictl().parser(List.of()));
    }

    private static Stream<String> below(CommandLine parent) {
        return parent.getSubcommands().values().stream()
                .flatMap(command ->
                        Stream.concat(
                                Stream.of(
                                        command.getCommandSpec()
                                                .qualifiedName()
                                                .replace("kumkictl ", "")),
                                below(command)));
    }

    @ParameterizedTest
    @MethodSource("commands")
    void each_help_has_examples_that_the_command_accepts(String command) {
        Result help = run("help " + command);
        assertThat(help).isEqualTo(run(command + " --help"));
        List<String> examples =
                help.out().lines().dropWhile(line -> !line.equals("Examples:")).skip(1).toList();
        assertThat(examples).isNotEmpty();
        for (String example : examples) {
            List<String> words =
                    WORD.matcher(example).results().skip(1).map(MatchResult::group).toList();
            assertThat(
                            kumkictl()
                                    .parser(words)
                                    .parseArgs(words.toArray(String[]::new))
                                    .asCommandLineList()
                                    .getLast()
                                    .getCommandSpec()
                                    .qualifiedName())
                    .startsWith("kumkictl " + command);
        }
    }

    @Test
    void help_alone_lists_all_commands() {
        assertThat(run("-k help")).isEqualTo(run("--help"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "failover",
                "survive",
                "restore",
                "upgrade",
                "reinit",
                "remove",
                "install",
                "promote-cluster",
                "demote-cluster",
                "dump load",
                "citus accept"
            })
    void a_command_that_can_lose_commits_says_so(String command) {
        assertThat(run("help " + command).out()).containsIgnoringWhitespaces("can lose commits");
    }

    @ParameterizedTest
    @CsvSource({
        "recover, kumkictl help restore",
        "recovr, kumkictl help restore",
        "help recover, kumkictl help restore",
        "backup restore, kumkictl help restore",
        "status, kumkictl list",
        "backup remove, expire by themselves",
        "LIST, mean list?",
        "promote pg-2, kumkictl switchover",
        "member remove, kumkictl help machine",
        "machine replace pg-2, add --replaces",
        "restore --time now, mean --to-time?"
    })
    void a_guess_leads_to_the_right_command(String line, String hint) {
        Result result = run(line);
        assertThat(result.err()).contains(hint);
        assertThat(result.exitCode()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "remote",
                "move",
                "rem",
                "reint",
                "unistall",
                "citus move 1",
                "restore --config"
            })
    void no_hint_leads_to_a_deletion(String line) {
        assertThat(run(line).err().lines().toList().getLast())
                .matches("Error: No such (command|option:) \\S+");
    }
}
