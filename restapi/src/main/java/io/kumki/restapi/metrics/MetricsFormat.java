package io.kumki.restapi.metrics;

import java.util.Locale;

/** The formats of {@code /metrics}. The client chooses with its {@code Accept} header. */
public enum MetricsFormat {
    PROMETHEUS("text/plain"),
    OPENMETRICS("application/openmetrics-text; version=1.0.0; charset=utf-8");

    private final String contentType;

    MetricsFormat(String contentType) {
        this.contentType = contentType;
    }

    public String contentType() {
        return contentType;
    }

    /**
     * OpenMetrics if the client prefers it to plain text, otherwise plain text.
     *
     * @param accept may be empty
     */
    static MetricsFormat wanted(String accept) {
        double openMetrics = 0;
        double plain = 0;
        for (String range : accept.toLowerCase(Locale.ROOT).split(",", 50)) {
            String[] parts = range.split(";", 10);
            String type = parts[0].strip();
            if (type.equals("application/openmetrics-text") && supportedVersion(parts)) {
                openMetrics = Math.max(openMetrics, quality(parts));
            } else if (type.equals("text/plain")) {
                plain = Math.max(plain, quality(parts));
            }
        }
        return openMetrics > plain ? OPENMETRICS : PROMETHEUS;
    }

    private static boolean supportedVersion(String[] parts) {
        String version = parameter(parts, "version");
        return version.isEmpty() || version.equals("1.0.0");
    }

    private static double quality(String[] parts) {
        String quality = parameter(parts, "q");
        return quality.matches("[01](\\.[0-9]{0,3})?") ? Double.parseDouble(quality) : 1;
    }

    private static String parameter(String[] parts, String name) {
        for (int i = 1; i < parts.length; i++) {
            String part = parts[i].strip();
            if (part.startsWith(name + "=")) {
                return part.substring(name.length() + 1).replace("\"", "");
            }
        }
        return "";
    }
}
