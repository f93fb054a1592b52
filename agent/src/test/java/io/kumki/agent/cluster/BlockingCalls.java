package io.kumki.agent.cluster;

import static java.lang.constant.ConstantDescs.CD_String;
import static java.lang.constant.ConstantDescs.CD_Throwable;
import static java.lang.constant.ConstantDescs.CD_boolean;
import static java.lang.constant.ConstantDescs.CD_long;
import static java.lang.constant.ConstantDescs.CD_void;
import static java.lang.constant.ConstantDescs.INIT_NAME;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.classfile.Opcode;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Pattern;

/**
 * Makes an agent record each call on its event loop that waits for the network, a program or
 * another thread. The JDK's methods are rewritten once, so that an agent only has to load them.
 */
final class BlockingCalls {

    /** By class, the methods that block. */
    private static final Map<String, List<String>> METHODS =
            Map.of(
                    "java.net.InetAddress",
                            List.of("getAddressesFromNameService", "getHostFromNameService"),
                    "java.lang.Thread", List.of("sleepNanos", "join"),
                    "java.lang.ProcessBuilder", List.of("start"),
                    "sun.nio.ch.NioSocketImpl", List.of("connect", "read"),
                    "java.util.concurrent.CompletableFuture", List.of("waitingGet", "timedGet"),
                    "java.util.concurrent.CountDownLatch", List.of("await"),
                    "sun.nio.ch.FileChannelImpl", List.of("force"));

    /** The loop gives its log and its copy of the settings that long, to keep them in order. */
    private static final long ALLOWED_LIMIT_MILLIS = 200;

    private static final String FILE_PROPERTY = "kumki.it.blocking-calls";
    private static final ClassDesc THREAD = ClassDesc.of("java.lang.Thread");
    private static final ClassDesc STREAM = ClassDesc.of("java.io.PrintStream");
    private static final ClassDesc FILE = ClassDesc.of("java.io.FileOutputStream");
    private static final Pattern STACK = Pattern.compile("(?m)^(?=java.lang.Throwable)");
    private static final Path JAR = writeJar();

    private BlockingCalls() {}

    /**
     * The options for the agent's JVM, which then refuses to start if it can't use its class
     * archive. With {@code -javaagent}, it would ignore that archive, and start much more slowly.
     */
    static String options(Path record) {
        return "-agentlib:instrument=%s -Xshare:on -D%s=%s".formatted(JAR, FILE_PROPERTY, record);
    }

    /** The stack of each recorded call. */
    static List<String> in(Path record) {
        try {
            return Files.exists(record)
                    ? STACK.splitAsStream(Files.readString(record))
                            // Vert.x waits for its own threads when it ends
                            .filter(stack -> !stack.contains("deleteCacheDirAndShutdown"))
                            .distinct()
                            .toList()
                    : List.of();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Path writeJar() {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().putValue("Premain-Class", BlockingCallsLoader.class.getName());
        manifest.getMainAttributes().putValue("Can-Redefine-Classes", "true");
        try {
            Path jar = Files.createTempFile("kumki-blocking-calls", ".jar");
            jar.toFile().deleteOnExit();
            try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest)) {
                out.putNextEntry(new JarEntry(resource(BlockingCallsLoader.class.getName())));
                out.write(bytes(BlockingCallsLoader.class.getName()));
                for (var methods : METHODS.entrySet()) {
                    out.putNextEntry(new JarEntry(BlockingCallsLoader.PREFIX + methods.getKey()));
                    out.write(rewritten(methods.getKey(), methods.getValue()));
                }
            }
            return jar;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String resource(String type) {
        return type.replace('.', '/') + ".class";
    }

    private static byte[] bytes(String type) throws IOException {
        try (InputStream in =
                Objects.requireNonNull(
                        BlockingCalls.class.getClassLoader().getResourceAsStream(resource(type)),
                        type)) {
            return in.readAllBytes();
        }
    }

    private static byte[] rewritten(String type, List<String> methods) throws IOException {
        ClassModel model = ClassFile.of().parse(bytes(type));
        List<String> present =
                model.methods().stream().map(one -> one.methodName().stringValue()).toList();
        if (!present.containsAll(methods)) {
            throw new IllegalStateException("this JDK's " + type + " lacks one of " + methods);
        }
        return ClassFile.of()
                .transformClass(
                        model,
                        (builder, element) -> {
                            if (element instanceof MethodModel method
                                    && methods.contains(method.methodName().stringValue())) {
                                boolean hasLimit =
                                        method.methodType()
                                                .equalsString(
                                                        "(JLjava/util/concurrent/TimeUnit;)Z");
                                builder.transformMethod(
                                        method,
                                        MethodTransform.transformingCode(
                                                beginningWith(
                                                        hasLimit
                                                                ? BlockingCalls::recordLongLimit
                                                                : BlockingCalls::record)));
                            } else {
                                builder.with(element);
                            }
                        });
    }

    private static CodeTransform beginningWith(Consumer<CodeBuilder> first) {
        return new CodeTransform() {
            @Override
            public void atStart(CodeBuilder code) {
                first.accept(code);
            }

            @Override
            public void accept(CodeBuilder code, CodeElement element) {
                code.with(element);
            }
        };
    }

    private static void recordLongLimit(CodeBuilder code) {
        code.aload(code.parameterSlot(1))
                .lload(code.parameterSlot(0))
                .invokevirtual(
                        ClassDesc.of("java.util.concurrent.TimeUnit"),
                        "toMillis",
                        MethodTypeDesc.of(CD_long, CD_long))
                .loadConstant(ALLOWED_LIMIT_MILLIS)
                .lcmp()
                .ifThen(Opcode.IFGT, BlockingCalls::record);
    }

    private static void record(CodeBuilder code) {
        code.invokestatic(THREAD, "currentThread", MethodTypeDesc.of(THREAD))
                .invokevirtual(THREAD, "getName", MethodTypeDesc.of(CD_String))
                .ldc("vert.x-eventloop")
                .invokevirtual(CD_String, "startsWith", MethodTypeDesc.of(CD_boolean, CD_String))
                .ifThen(BlockingCalls::printStack);
    }

    private static void printStack(CodeBuilder code) {
        code.new_(CD_Throwable)
                .dup()
                .invokespecial(CD_Throwable, INIT_NAME, MethodTypeDesc.of(CD_void))
                .new_(STREAM)
                .dup()
                .new_(FILE)
                .dup()
                .ldc(FILE_PROPERTY)
                .invokestatic(
                        ClassDesc.of("java.lang.System"),
                        "getProperty",
                        MethodTypeDesc.of(CD_String, CD_String))
                .iconst_1()
                .invokespecial(FILE, INIT_NAME, MethodTypeDesc.of(CD_void, CD_String, CD_boolean))
                .invokespecial(
                        STREAM,
                        INIT_NAME,
                        MethodTypeDesc.of(CD_void, ClassDesc.of("java.io.OutputStream")))
                .invokevirtual(CD_Throwable, "printStackTrace", MethodTypeDesc.of(CD_void, STREAM));
    }
}
