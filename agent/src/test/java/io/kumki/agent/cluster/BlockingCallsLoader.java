package io.kumki.agent.cluster;

import java.io.IOException;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** Runs in an agent before its main method, and installs the classes of {@link BlockingCalls}. */
public final class BlockingCallsLoader {

    static final String PREFIX = "rewritten/";

    private BlockingCallsLoader() {}

    public static void premain(String arguments, Instrumentation instrumentation)
            throws IOException,
                    ClassNotFoundException,
                    UnmodifiableClassException,
                    URISyntaxException {
        Path own =
                Path.of(
                        BlockingCallsLoader.class
                                .getProtectionDomain()
                                .getCodeSource()
                                .getLocation()
                                .toURI());
        List<ClassDefinition> classes = new ArrayList<>();
        try (ZipFile jar = new ZipFile(own.toFile())) {
            for (ZipEntry entry : Collections.list(jar.entries())) {
                if (entry.getName().startsWith(PREFIX)) {
                    classes.add(
                            new ClassDefinition(
                                    Class.forName(
                                            entry.getName().substring(PREFIX.length()),
                                            false,
                                            null),
                                    jar.getInputStream(entry).readAllBytes()));
                }
            }
        }
        instrumentation.redefineClasses(classes.toArray(new ClassDefinition[0]));
    }
}
