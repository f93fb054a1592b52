package io.kumki.agent.start;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.InvokeDynamicEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Merges class lists for {@code lib/make-class-archives}, and adds the lambdas and string
 * concatenations of Kumki's classes. The JVM names those by their place in a class file, so a
 * recorded list of them would be outdated by the next edit. A line {@code @lambdas CLASS} asks for
 * those of any other class.
 */
public final class ClassList {

    /**
     * An archived lambda costs memory even if it never runs. No failover waits for those of these
     * packages.
     */
    private static final Pattern RARE =
            Pattern.compile(
                    "/(config|image|backup|verify|dump|restore|upgrade|passwords|rolling|procedure|citus|bootstrap|copy|rewind|routes|metrics)/");

    private static final String LAMBDAS = "@lambdas ";

    private ClassList() {}

    public static void main(String[] files) throws IOException {
        Set<String> lines = new LinkedHashSet<>();
        for (String file : files) {
            Files.readAllLines(Path.of(file)).forEach(line -> lines.add(line.split(" id: ", 2)[0]));
        }
        lines.stream().filter(line -> !line.startsWith(LAMBDAS)).forEach(System.out::println);
        for (String line : lines) {
            if (line.startsWith(LAMBDAS)) {
                printCallSites(line.substring(LAMBDAS.length()));
            } else if (line.startsWith("io/kumki/") && !RARE.matcher(line).find()) {
                printCallSites(line);
            }
        }
    }

    private static void printCallSites(String name) throws IOException {
        try (InputStream file = ClassLoader.getSystemResourceAsStream(name + ".class")) {
            if (file == null) {
                return; // removed since the list was recorded
            }
            StringBuilder places = new StringBuilder();
            for (PoolEntry entry : ClassFile.of().parse(file.readAllBytes()).constantPool()) {
                if (entry instanceof InvokeDynamicEntry) {
                    places.append(' ').append(entry.index());
                }
            }
            if (!places.isEmpty()) {
                System.out.println("@cp " + name + places);
            }
        }
    }
}
