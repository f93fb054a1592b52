import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/**
 * Reads the reports of Surefire and Failsafe below the modules of this checkout and names each test
 * that failed.
 *
 * <p>Exits with 0 if none failed, with 3 if every failed test only missed a time limit, else with
 * 1. With 3 the last line has the classes to run again, separated by commas.
 */
final class TestReports {

    /** An agent gives this answer if etcd or the new leader doesn't confirm in time. */
    private static final Pattern AGENT_TIMED_OUT =
            Pattern.compile("but was: \"(Switchover|Failover) status unknown\"");

    /** Matches an exception's type, or the message of an exception that wraps it. */
    private static final Pattern HTTP_TIMED_OUT =
            Pattern.compile("java\\.net\\.http\\.Http(Connect)?TimeoutException");

    private record Failure(String className, String test, boolean late, String message) {}

    public static void main(String[] args)
            throws IOException, ParserConfigurationException, SAXException {
        DocumentBuilder parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
        List<Path> reports = reports();
        if (reports.isEmpty()) {
            System.out.println("test reports: there are none, so no test has run");
            System.exit(1);
        }
        List<Failure> failures = new ArrayList<>();
        int tests = 0;
        for (Path report : reports) {
            NodeList cases = parser.parse(report.toFile()).getElementsByTagName("testcase");
            tests += cases.getLength();
            for (int i = 0; i < cases.getLength(); i++) {
                failures(cases.item(i) instanceof Element test ? test : null, failures);
            }
        }
        failures.forEach(failure ->
                System.out.printf(
                        Locale.ROOT,
                        "%s: %s.%s: %s%n",
                        failure.late ? "TIME LIMIT MISSED" : "FAILED",
                        failure.className,
                        failure.test,
                        failure.message));
        System.out.printf(
                Locale.ROOT, "test reports: %d tests, %d failed%n", tests, failures.size());
        if (failures.isEmpty()) {
            return;
        }
        if (failures.stream().allMatch(Failure::late)) {
            System.out.println(
                    String.join(
                            ",", failures.stream().map(Failure::className).distinct().toList()));
            System.exit(3);
        }
        System.exit(1);
    }

    private static List<Path> reports() throws IOException {
        try (Stream<Path> files =
                Files.find(
                        Path.of(""),
                        4,
                        (file, _) ->
                                file.toString()
                                        .matches(
                                                "[a-z]+/target/(surefire|failsafe)-reports/TEST-.*\\.xml"))) {
            return files.sorted().toList();
        }
    }

    private static void failures(Element test, List<Failure> failures) {
        for (String kind : List.of("failure", "error")) {
            NodeList found = test.getElementsByTagName(kind);
            for (int i = 0; i < found.getLength(); i++) {
                Element failure = (Element) found.item(i);
                String type = failure.getAttribute("type");
                String message =
                        failure.getAttribute("message")
                                .lines()
                                .filter(line -> !line.isBlank())
                                .findFirst()
                                .orElse(type);
                boolean late =
                        message.startsWith("not within ")
                                || AGENT_TIMED_OUT.matcher(failure.getAttribute("message")).find()
                                || HTTP_TIMED_OUT.matcher(type).matches()
                                || HTTP_TIMED_OUT.matcher(message).lookingAt()
                                || type.equals("java.util.concurrent.TimeoutException")
                                || type.equals("org.awaitility.core.ConditionTimeoutException");
                failures.add(
                        new Failure(
                                test.getAttribute("classname").replaceAll(".*\\.", ""),
                                test.getAttribute("name"),
                                late,
                                message));
            }
        }
    }
}
