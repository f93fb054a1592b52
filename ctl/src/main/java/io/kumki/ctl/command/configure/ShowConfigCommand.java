package io.kumki.ctl.command.configure;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.output.OperatorYaml;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * Prints the dynamic configuration. Values that members rejected go to standard error, so that the
 * output stays YAML.
 */
@Command(name = "show-config", description = "Show the dynamic configuration.")
public final class ShowConfigCommand extends ClusterCommand {

    /** The configuration is what was asked for: a member that hangs must not hold it up. */
    private static final Duration PATIENCE = Duration.ofSeconds(3);

    @Mixin private final ClusterName name = new ClusterName();

    @Override
    public Integer call() {
        try (ClusterAccess cluster = open(clusterName(name.given()), ownGroup())) {
            ClusterView view = cluster.read();
            view.config()
                    .ifPresent(config -> {
                        print(OperatorYaml.block(config.values()));
                        printProblems(view);
                    });
        }
        return DONE;
    }

    /** Each problem once, with the members that have it. */
    private void printProblems(ClusterView view) {
        SortedMap<String, List<String>> members = new TreeMap<>();
        for (Member member : view.members().values()) {
            if (member.addresses().apiUrl().isPresent()) {
                try {
                    problems(session().api(), member)
                            .forEach(problem ->
                                    members.computeIfAbsent(problem, _ -> new ArrayList<>())
                                            .add(member.name().value()));
                } catch (ApiUnreachableException e) {
                    console()
                            .printError(
                                    "Note: "
                                            + member.name()
                                            + " can't be asked whether it accepts all values: "
                                            + e.getMessage());
                }
            }
        }
        members.forEach((problem, names) ->
                console().printError("Warning: " + String.join(", ", names) + ": " + problem));
    }

    private static List<String> problems(MemberApi api, Member member)
            throws ApiUnreachableException {
        return api.send(member, "GET", "patroni", null, PATIENCE)
                .json()
                .path("parameter_problems")
                .valueStream()
                .map(JsonNode::asText)
                .toList();
    }
}
