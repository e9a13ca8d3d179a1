// Package tablefile reads tables as people save them: CSV in its variations, xlsx workbooks, JSON and JSON Lines. Every command that
// takes a table reads it here.
//
//	sheets, err := tablefile.Open(file, "orders.csv", options)  // one, unless the file is a workbook
//	table, err := sheets[0].Read(ctx, options)                  // finds the header, and looks at every value
//	amount, err := table.Notation(2, tablefile.Want{})          // how column 2 writes its numbers or dates
//	rows, err := table.Rows()
//	row, err := rows.Next()                                     // io.EOF at the end
//	field := amount.Read(row.Fields[2])                         // "(1.234,50 €)" gives -1234.50
//
// # Invariants
//
//   - A notation belongs to a whole column. No value is read by its own looks alone.
//   - If the file leaves two readings open, the error is a *Question, which names the flag that settles it.
//   - Table.LeftOut lists each line with content that is no row.
//   - A field that is no number or date of its column's notation keeps its text.
//   - A formula that nobody has computed is no value: Table.Notation refuses its column.
package tablefile
