// Package tablepair tells where the columns of the source are on the target. If main has renamed a column, rebuilt a table or converted its
// values, the rows of the branch must be translated before they can be compared.
//
// Read [Matcher.OfTable] first. It makes a [Pair] from the two versions of one table, and finds the migration that lies between them.
// Package effects then calls [Pair.ConvertRows] for a step, and [Pair.Placed] and [Pair.KeyHere] for each of its rows.
//
// # Terms
//
//   - A step (e in the code) is one transaction of the source. The session (s) has the target's head and the earlier steps. "There" and
//     "theirs" mean on the source; "here" and "ours" mean in the session.
//   - A stored name identifies a table or a column in the state, and does not change with a rename.
//   - A state key names a row by its contract, table and primary key. The other columns are value columns, and an index i counts those of
//     the target.
//   - To rebuild a table is to copy its rows into a new table that takes its place.
package tablepair
