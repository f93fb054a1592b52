import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * {@code NewerClassFiles JAR DIRECTORY}: writes a library's classes in the format of Java 8. A
 * class archive can't hold those of Java 5, which lack stack maps. The library must be on the class
 * path, because stack maps name common superclasses.
 */
final class NewerClassFiles {

    public static void main(String[] args) throws IOException {
        ClassFile format =
                ClassFile.of(
                        ClassFile.StackMapsOption.GENERATE_STACK_MAPS,
                        ClassFile.ClassHierarchyResolverOption.of(
                                ClassHierarchyResolver.ofResourceParsing(
                                        ClassLoader.getSystemClassLoader())));
        ClassTransform newer =
                ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL)
                        .andThen(
                                ClassTransform.endHandler(
                                        type -> type.withVersion(ClassFile.JAVA_8_VERSION, 0)));
        try (FileSystem jar = FileSystems.newFileSystem(Path.of(args[0]));
                Stream<Path> files = Files.walk(jar.getPath("/"))) {
            for (Path file :
                    files.filter(one -> one.toString().matches("/(?!META-INF).*\\.class"))
                            .toList()) {
                Path copy = Path.of(args[1], file.toString());
                Files.createDirectories(copy.getParent());
                Files.write(copy, format.transformClass(format.parse(file), newer));
            }
        }
    }
}
