package io.kumki.ctl.output;

import io.kumki.dcs.json.JsonText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** How rows are printed; the names are those of {@code --format}. */
public enum OutputFormat {
    pretty,
    tsv,
    json,
    yaml,
    yml;

    /** What becomes of missing values in {@code json} and {@code yaml}. */
    public enum Missing {
        LEAVE_OUT,
        KEEP
    }

    /** The table as text without its last line feed; {@code title} is for {@link #pretty} only. */
    public String format(String title, Table table, Missing missing) {
        return switch (this) {
            case pretty -> PrettyTable.format(title, table);
            case tsv -> delimited(table, "\t");
            case json -> JsonText.writeSpaced(objects(table, missing));
            case yaml, yml -> OperatorYaml.block(objects(table, missing));
        };
    }

    /** Like {@link #tsv}, with any delimiter. */
    public static String delimited(Table table, String delimiter) {
        List<String> lines = new ArrayList<>();
        lines.add(table.columns().stream().map(Column::key).collect(Collectors.joining(delimiter)));
        for (List<Object> row : table.rows()) {
            lines.add(row.stream().map(String::valueOf).collect(Collectors.joining(delimiter)));
        }
        return String.join("\n", lines);
    }

    private static List<Map<String, @Nullable Object>> objects(Table table, Missing missing) {
        List<Map<String, @Nullable Object>> objects = new ArrayList<>();
        for (List<Object> row : table.rows()) {
            Map<String, @Nullable Object> object = new LinkedHashMap<>();
            for (int i = 0; i < row.size(); i++) {
                if (missing == Missing.KEEP || !row.get(i).equals("")) {
                    object.put(
                            table.columns().get(i).key(),
                            row.get(i) instanceof Table.Null ? null : row.get(i));
                }
            }
            objects.add(object);
        }
        return objects;
    }
}
