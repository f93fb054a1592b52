import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * {@code Notices DISTRIBUTION LIST}: writes THIRD-PARTY-NOTICES, from license-maven-plugin's list
 * and the texts in the jars. It fails if a bundled library has no known licence, or lacks a text
 * that its licence requires.
 */
final class Notices {

    private static final String INTRODUCTION =
            """
            Kumki includes the following libraries, unchanged. The file LICENSE has the text of the Apache License 2.0.
            Where a library offers that licence among others, Kumki uses it under that one.
            lib/kumki-ctl.jar also contains picocli's classes, converted to a newer class file format.

            lib/kumki-lease-guard contains parts of the GNU C Library (LGPL 2.1 or later). Its own source is in Kumki's
            directory guard. A bundled Java runtime has its licences in its directory legal.

            """;

    /** Protobuf's jar has its licence only as the header of its .proto files. */
    private static final String TEXTS =
            "(?i)META-INF/(.*/)?[^/]*(LICENSE|NOTICE)[^/.]*(\\.txt|\\.md)?|google/protobuf/any\\.proto";

    public static void main(String[] args) throws IOException {
        List<String> listed = Files.readAllLines(Path.of(args[1]));
        StringBuilder page = new StringBuilder(INTRODUCTION);
        Map<String, List<String>> jarsByText = new LinkedHashMap<>();
        for (Path jar : libraries(Path.of(args[0], "lib"))) {
            String name = jar.getFileName().toString().replace(".jar", "");
            String line =
                    listed.stream()
                            .filter(one -> one.replace(':', '-').contains("-" + name + " "))
                            .findFirst()
                            .orElseThrow(() ->
                                    new IOException(args[1] + " names no licence of " + name));
            // Bouncy Castle's jars share the licence in bcprov
            List<String> texts =
                    texts(
                            jar.resolveSibling(
                                    name.replaceFirst("^bc(pkix|util)-", "bcprov-") + ".jar"));
            if (texts.isEmpty() && !line.matches(".*(Apache|Public Domain).*")) {
                throw new IOException(
                        "the text of this licence isn't in the jar, so Notices must get it elsewhere: "
                                + line);
            }
            page.append(line.strip()).append('\n');
            texts.forEach(
                    text -> jarsByText.computeIfAbsent(text, _ -> new ArrayList<>()).add(name));
        }
        jarsByText.forEach((text, jars) ->
                page.append("\n==== " + String.join(", ", jars) + " ====\n\n" + text + "\n"));
        Files.writeString(Path.of(args[0], "THIRD-PARTY-NOTICES"), page);
    }

    private static List<Path> libraries(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().matches("(?!kumki).*\\.jar"))
                    .sorted()
                    .toList();
        }
    }

    private static List<String> texts(Path jar) throws IOException {
        List<String> texts = new ArrayList<>();
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                if (entry.getName().equals("org/bouncycastle/LICENSE.class")) {
                    texts.add(bouncyCastleLicence(jar));
                } else if (entry.getName().matches(TEXTS)) {
                    String text =
                            new String(
                                    zip.getInputStream(entry).readAllBytes(),
                                    StandardCharsets.UTF_8);
                    texts.add(
                            entry.getName().endsWith(".proto")
                                    ? text.substring(0, text.indexOf("\n\n"))
                                            .replaceAll("(?m)^// ?", "")
                                    : text.stripTrailing());
                }
            }
        }
        return texts;
    }

    /** That jar has its licence only as a constant. */
    private static String bouncyCastleLicence(Path jar) throws IOException {
        try (URLClassLoader loader = new URLClassLoader(new URL[] {jar.toUri().toURL()})) {
            return String.valueOf(
                    loader.loadClass("org.bouncycastle.LICENSE").getField("licenseText").get(null));
        } catch (ReflectiveOperationException e) {
            throw new IOException("can't read the licence in " + jar, e);
        }
    }
}
