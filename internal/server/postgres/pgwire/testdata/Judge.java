import java.sql.*;
import java.util.*;

/** Judge reads and writes a ledger as programs in Java do. Its first argument is a JDBC address. */
class Judge {
    static void show(String what, ResultSet r) throws SQLException {
        var rows = new ArrayList<String>();
        while (r.next()) {
            var row = new ArrayList<String>();
            for (int i = 1; i <= r.getMetaData().getColumnCount(); i++) row.add(String.valueOf(r.getObject(i)));
            rows.add(String.join(",", row));
        }
        System.out.println(what + ": " + String.join(" ", rows));
    }

    public static void main(String[] args) throws Exception {
        try (var c = DriverManager.getConnection(args[0])) {
            var q = c.prepareStatement("SELECT sku, price, price * 2 AS twice, price / 8.0 AS part FROM shop.item WHERE price >= ? ORDER BY sku");
            for (int i = 0; i < 8; i++) { // after five runs, the driver asks for binary values
                q.setLong(1, 90);
                if (i % 7 == 0) show("run " + i, q.executeQuery()); else q.executeQuery().close();
            }
            c.setAutoCommit(false);
            var w = c.prepareStatement("UPDATE shop.item SET stock = stock + ? WHERE sku = ?");
            for (var sku : List.of("tea", "milk", "none")) {
                w.setInt(1, 5);
                w.setString(2, sku);
                w.addBatch();
            }
            System.out.println("batch: " + Arrays.toString(w.executeBatch()));
            var s = c.prepareStatement("SELECT sku, stock FROM shop.item ORDER BY sku");
            s.setFetchSize(1);
            show("before rollback", s.executeQuery());
            c.rollback();
            show("after rollback", s.executeQuery());
            c.commit();
            c.setAutoCommit(true);
            var keys = c.prepareStatement("INSERT INTO shop.sale (id, sku) VALUES (?, ?)", Statement.RETURN_GENERATED_KEYS);
            keys.setLong(1, 7);
            keys.setString(2, "tea");
            System.out.println("inserted: " + keys.executeUpdate());
            show("keys", keys.getGeneratedKeys());
            try {
                c.createStatement().executeUpdate("UPDATE shop.item SET price = 0");
            } catch (SQLException e) {
                System.out.println("refused: " + e.getSQLState());
            }
            var m = c.getMetaData();
            c.createStatement().executeUpdate("DELETE FROM shop.sale");
            var names = new ArrayList<String>();
            for (var r = m.getColumns(null, "shop", "item", "%"); r.next();) names.add(r.getString("COLUMN_NAME") + " " + r.getString("TYPE_NAME") + " " + r.getString("IS_NULLABLE"));
            System.out.println("columns: " + names);
            names.clear();
            for (var r = m.getTables(null, null, "%", new String[] {"TABLE", "VIEW"}); r.next();) names.add(r.getString("TABLE_SCHEM") + "." + r.getString("TABLE_NAME"));
            System.out.println("tables: " + names);
            names.clear();
            for (var r = m.getPrimaryKeys(null, "shop", "item"); r.next();) names.add(r.getString("COLUMN_NAME"));
            for (var r = m.getImportedKeys(null, "shop", "sale"); r.next();) names.add(r.getString("PKTABLE_NAME") + "." + r.getString("PKCOLUMN_NAME"));
            for (var r = m.getIndexInfo(null, "shop", "item", false, false); r.next();) names.add(r.getString("INDEX_NAME"));
            System.out.println("keys: " + names);
            System.out.println("words beyond the standard: " + m.getSQLKeywords());
            show("arrays", c.createStatement().executeQuery("SELECT i.indkey, k.conkey FROM pg_index i JOIN pg_constraint k ON k.conindid = i.indexrelid WHERE k.conname = 'sale_pkey'"));
        }
    }
}
