package io.kumki.agent.features.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;

/** Runs Helm on the chart, without any cluster. */
final class Helm {

    static final String CHART = "../chart";

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Path PROGRAM =
            Path.of(
                    System.getenv()
                            .getOrDefault(
                                    "KUMKI_KUBERNETES_PROGRAMS",
                                    "/var/tmp/kumki-kubernetes-programs"),
                    "helm/bin/helm");

    record Result(int code, String output) {}

    private Helm() {}

    static Result run(String... arguments) throws IOException, InterruptedException {
        assumeTrue(Files.isExecutable(PROGRAM), "NO HELM: run tools/deps/fetch-kubernetes helm");
        ProcessBuilder call = new ProcessBuilder(PROGRAM.toString()).redirectErrorStream(true);
        call.command().addAll(List.of(arguments));
        call.environment().clear();
        call.environment().putAll(Map.of("KUBECONFIG", "/dev/null", "HOME", "/nonexistent"));
        Process helm = call.start();
        String output = new String(helm.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Result(helm.waitFor(), output);
    }

    /** The objects of the release "shop", by kind and then by name without a checksum. */
    static JsonNode render(String values, String files) throws IOException, InterruptedException {
        return objects("template", "shop", CHART, "--set", values, "--set-file", files);
    }

    /** Unpacks the chart and the manual of an earlier release, and returns the chart's path. */
    static String chartOf(String commit, Path directory) throws IOException, InterruptedException {
        Path checkout = Files.createDirectories(directory.resolve(commit));
        Process git =
                new ProcessBuilder(
                                "bash",
                                "-o",
                                "pipefail",
                                "-c",
                                "git -C .. archive $0 chart docs | tar -x -C \"$1\"",
                                commit,
                                checkout.toString())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(git.waitFor()).as(output).isZero();
        return checkout.resolve("chart").toString();
    }

    /** Copies the chart with another chart's {@code values.yaml}, and returns the copy's path. */
    static String withDefaultsOf(String other, Path directory) throws IOException {
        Path source = Path.of(CHART);
        Path copy = directory.resolve("with-other-defaults");
        try (Stream<Path> files = Files.walk(source)) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(source.relativize(file)));
            }
        }
        Files.copy(
                Path.of(other, "values.yaml"),
                copy.resolve("values.yaml"),
                StandardCopyOption.REPLACE_EXISTING);
        return copy.toString();
    }

    /** What a command renders, in the form of {@link #render}. */
    static JsonNode objects(String... arguments) throws IOException, InterruptedException {
        Result result = run(arguments);
        assertThat(result.code()).as(result.output()).isZero();
        LoaderOptions strict = new LoaderOptions();
        strict.setAllowDuplicateKeys(false);
        var objects = JSON.createObjectNode();
        for (Object document : new Yaml(new SafeConstructor(strict)).loadAll(result.output())) {
            if (document != null) {
                JsonNode object = JSON.valueToTree(document);
                objects.withObjectProperty(object.required("kind").asText())
                        .set(
                                object.requiredAt("/metadata/name")
                                        .asText()
                                        .replaceFirst("-[0-9a-f]{8}$", ""),
                                object);
            }
        }
        return objects;
    }

    static JsonNode render(String values) throws IOException, InterruptedException {
        return render(values, "");
    }
}
