package io.kumki.agent.chaos;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/** Draws the commits per second around a fault as SVG, with one panel for each product. */
final class CommitChart {

    static final int SECONDS_BEFORE = 10;
    static final int SECONDS_AFTER = 50;

    private static final int LEFT = 50;
    private static final int BAR = 11;
    private static final int WIDTH = (SECONDS_BEFORE + SECONDS_AFTER) * BAR;
    private static final int FAULT = LEFT + SECONDS_BEFORE * BAR;
    private static final int HEIGHT = 80;
    private static final int PANEL = HEIGHT + 40;
    private static final int TICK_COMMITS = 200;
    private static final int TICK_SECONDS = 10;

    private final StringBuilder svg = new StringBuilder();
    private final int most;

    private CommitChart(int most) {
        this.most = most;
    }

    /**
     * @param commits by the panel's title, one number for each second
     */
    static String draw(SequencedMap<String, List<Integer>> commits) {
        int most = commits.values().stream().mapToInt(Collections::max).max().orElseThrow();
        CommitChart chart = new CommitChart(Math.max(most, TICK_COMMITS));
        int base = 0;
        for (Map.Entry<String, List<Integer>> panel : commits.entrySet()) {
            base += PANEL;
            chart.panel(base, panel.getKey(), panel.getValue());
        }
        for (int second = -SECONDS_BEFORE; second <= SECONDS_AFTER; second += TICK_SECONDS) {
            chart.text(FAULT + second * BAR, base + 18, "middle", Integer.toString(second));
        }
        chart.text(LEFT + WIDTH / 2, base + 38, "middle", "seconds since the machine died");
        return """
        <svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="13">
        <rect width="100%%" height="100%%" fill="white"/>
        %s</svg>
        """
                .formatted(LEFT + WIDTH + 20, base + 50, chart.svg);
    }

    private void panel(int base, String title, List<Integer> perSecond) {
        text(LEFT, base - HEIGHT - 10, "start", title + ": commits per second");
        for (int commits = 0; commits <= most; commits += TICK_COMMITS) {
            int y = base - height(commits);
            shape("M%d %dh%dv1h-%dz".formatted(LEFT, y, WIDTH, WIDTH), "#ccc");
            text(LEFT - 6, y + 4, "end", Integer.toString(commits));
        }
        StringBuilder bars = new StringBuilder();
        for (int i = 0; i < perSecond.size(); i++) {
            bars.append(
                    "M%d %dv-%dh%dV%dz"
                            .formatted(
                                    LEFT + i * BAR, base, height(perSecond.get(i)), BAR - 1, base));
        }
        shape(bars.toString(), "#2a6f97");
        shape("M%d %dv-%dh-1V%dz".formatted(FAULT, base, HEIGHT, base), "#c1121f");
    }

    private int height(int commits) {
        return Math.ceilDiv(commits * HEIGHT, most);
    }

    private void shape(String path, String colour) {
        svg.append("<path d=\"%s\" fill=\"%s\"/>\n".formatted(path, colour));
    }

    private void text(int x, int y, String anchor, String words) {
        svg.append(
                "<text x=\"%d\" y=\"%d\" text-anchor=\"%s\">%s</text>\n"
                        .formatted(x, y, anchor, words));
    }
}
