package io.kumki.ctl.output;

import java.util.List;

/**
 * Rows under columns. A cell is a text, number, boolean, list or map; the empty text is a missing
 * value.
 *
 * @param rows each as long as {@code columns}
 */
public record Table(List<Column> columns, List<List<Object>> rows) {

    /** The cell for SQL's NULL: {@code None} in text, null in JSON and YAML. */
    public enum Null {
        VALUE;

        @Override
        public String toString() {
            return "None";
        }
    }

    public Table {
        columns = List.copyOf(columns);
        rows = rows.stream().map(List::copyOf).toList();
        for (List<Object> row : rows) {
            if (row.size() != columns.size()) {
                throw new IllegalArgumentException(
                        row.size() + " cells under " + columns.size() + " columns: " + row);
            }
        }
    }

    public Table withoutFirstColumn() {
        return part(1, columns.size());
    }

    public Table withoutLastColumn() {
        return part(0, columns.size() - 1);
    }

    private Table part(int from, int to) {
        return new Table(
                columns.subList(from, to),
                rows.stream().map(row -> row.subList(from, to)).toList());
    }
}
