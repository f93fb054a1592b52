import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/**
 * {@code TestReports DIRECTORY ALLOWED-SKIPS}: sums up Maven's test reports. It exits with 1 if a
 * test failed, or if none passed. With {@code CI=true}, a skipped test counts as failed, unless the
 * file names its class.
 */
final class TestReports {

    private static final int SLOWEST_SHOWN = 15;

    private final List<String> allowedSkips;
    private final Map<String, Double> secondsByClass = new TreeMap<>();
    private final Map<String, String> cpuSecondsByClass = new TreeMap<>();
    private final List<Path> logs = new ArrayList<>();
    private final List<String> failed = new ArrayList<>();
    private final List<String> skipped = new ArrayList<>();
    private int passed;

    private TestReports(List<String> allowedSkips) {
        this.allowedSkips = allowedSkips;
    }

    public static void main(String[] args)
            throws IOException, ParserConfigurationException, SAXException {
        TestReports summary = new TestReports(Files.readAllLines(Path.of(args[1])));
        DocumentBuilder parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
        try (Stream<Path> files = Files.walk(Path.of(args[0]))) {
            for (Path file : files.toList()) {
                String name = String.valueOf(file.getFileName());
                if (name.matches("(TEST-.*|failsafe-summary)\\.xml")) {
                    summary.addFile(parser.parse(file.toFile()).getDocumentElement());
                } else if (name.endsWith(".cpu-seconds")) {
                    summary.cpuSecondsByClass.put(
                            name.replace(".cpu-seconds", ""), Files.readString(file));
                } else if (name.endsWith("IT-logs")) {
                    summary.logs.add(file);
                }
            }
        }
        summary.print();
        System.exit(summary.failed.isEmpty() && summary.passed > 0 ? 0 : 1);
    }

    private void addFile(Element report) {
        // a JVM that dies leaves no report of its class
        if (report.getElementsByTagName("failureMessage").item(0) instanceof Element crash
                && !crash.getTextContent().isBlank()) {
            failed.add("a JVM of the tests: " + reason(crash));
        }
        NodeList cases = report.getElementsByTagName("testcase");
        for (int i = 0; i < cases.getLength(); i++) {
            addTest((Element) cases.item(i));
        }
        if (report.hasAttribute("time")) {
            secondsByClass.merge(
                    simple(report.getAttribute("name")),
                    Double.parseDouble(report.getAttribute("time")),
                    Double::sum);
        }
    }

    private void addTest(Element test) {
        String owner = simple(test.getAttribute("classname"));
        String name = owner + "." + test.getAttribute("name") + ": ";
        for (String kind : List.of("failure", "error")) {
            if (test.getElementsByTagName(kind).item(0) instanceof Element failure) {
                failed.add(name + reason(failure));
                return;
            }
        }
        if (!(test.getElementsByTagName("skipped").item(0) instanceof Element skip)) {
            passed++;
        } else if ("true".equals(System.getenv("CI")) && !allowedSkips.contains(owner)) {
            failed.add(name + "CI must not skip it: " + reason(skip));
        } else {
            skipped.add(name + reason(skip));
        }
    }

    private void print() {
        System.out.println("The slowest classes, with the CPU time of a class and its agents:");
        secondsByClass.entrySet().stream()
                .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
                .limit(SLOWEST_SHOWN)
                .forEach(one ->
                        System.out.printf(
                                Locale.ROOT,
                                "%6.0f s %5s s  %s%n",
                                one.getValue(),
                                cpuSecondsByClass.getOrDefault(one.getKey(), "-"),
                                one.getKey()));
        skipped.forEach(line -> System.out.println("SKIPPED: " + line));
        failed.forEach(line -> System.out.println("FAILED: " + line));
        logs.forEach(path -> System.out.println("LOGS: " + path));
        System.out.printf(
                Locale.ROOT,
                "%d passed, %d failed, %d skipped%n",
                passed,
                failed.size(),
                skipped.size());
    }

    private static String simple(String className) {
        return className.substring(className.lastIndexOf('.') + 1);
    }

    private static String reason(Element outcome) {
        return (outcome.getAttribute("message") + "\n" + outcome.getTextContent())
                .lines()
                .filter(line -> !line.isBlank())
                .findFirst()
                .orElse("no reason is given");
    }
}
