package io.kumki.ctl.sql;

import io.kumki.ctl.output.Column;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.output.Table;
import io.kumki.dcs.json.JsonText;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A query's result as a table. JSON and YAML keep numbers, booleans and JSON values. Everything
 * else is PostgreSQL's text.
 */
public final class ResultTable {

    private static final Pattern NUMBER = Pattern.compile("-?[0-9].*");

    private ResultTable() {}

    public static Table of(ResultSet result, OutputFormat format) throws SQLException {
        ResultSetMetaData meta = result.getMetaData();
        List<Column> columns = new ArrayList<>();
        Set<String> labels = new HashSet<>();
        List<String> types = new ArrayList<>();
        for (int i = 1; i <= meta.getColumnCount(); i++) {
            String label = meta.getColumnLabel(i);
            columns.add(Column.left(plainText(format) ? label : unique(label, labels)));
            types.add(meta.getColumnTypeName(i));
        }
        List<List<Object>> rows = new ArrayList<>();
        while (result.next()) {
            List<Object> row = new ArrayList<>();
            for (int i = 0; i < types.size(); i++) {
                String text = result.getString(i + 1);
                row.add(text == null ? Table.Null.VALUE : cell(types.get(i), text, format));
            }
            rows.add(row);
        }
        return new Table(columns, rows);
    }

    private static boolean plainText(OutputFormat format) {
        return format == OutputFormat.pretty || format == OutputFormat.tsv;
    }

    /** Labels become keys, so a repeated one would hide a column. */
    private static String unique(String label, Set<String> taken) {
        String candidate = label;
        for (int number = 2; !taken.add(candidate); number++) {
            candidate = label + "_" + number;
        }
        return candidate;
    }

    private static Object cell(String type, String text, OutputFormat format) {
        if (plainText(format)) {
            return type.equals("bool")
                    ? (text.equals("t") ? "True" : "False")
                    : text; // as in patronictl
        }
        return switch (type) {
            case "bool" -> text.equals("t");
            case "int2", "int4", "int8", "smallserial", "serial", "bigserial", "oid" ->
                    Long.valueOf(text);
            case "float4", "float8", "numeric" ->
                    NUMBER.matcher(text).matches() ? json(text) : text;
            case "json", "jsonb" -> json(text);
            default -> text;
        };
    }

    private static Object json(String text) {
        try {
            return Objects.requireNonNullElse(JsonText.parse(text), Table.Null.VALUE);
        } catch (IllegalArgumentException _) {
            return text; // beyond the parser's limits, such as a number with 1,000 digits
        }
    }
}
