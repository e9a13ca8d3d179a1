// Package effects compares what a step did to the rows of a contract on the source with what it does on the target. It runs no transaction,
// and does not decide whether a merge stops.
//
// Read [Comparer.Compare] first. Packages judge and restate call it after each edit has been replayed. [Comparer.EachRow] reads every row
// that the step changes on either side as [RowStates], follows changed keys, and sets aside what triggers and cascades have written.
// [Comparer.CompareStatement] then checks the replay of SQL, and [Comparer.MergeRows] merges any other edit three-way. Both ask package
// cellmerge about each cell, and return an [Effect] with the merged rows and their conflicts.
//
// # Terms
//
//   - A step (e in the code) is one transaction of the source. A unit has the steps of one SQL transaction or import.
//   - To replay a step is to run it in the session (s), which has the target's head and the earlier steps. "There" means on the source, and
//     "here" means in the session.
//   - To restate a step is to sign its merged change in its place. A choice is a person's answer to a conflict.
//   - A merge by cell is the consistent merge. A planner may use it in place of a replay that has conflicts.
//   - A step has changed a row from Base to Theirs on the source. Its replay changes that row from Ours to Result. Merged is what the row
//     should become.
//   - A value of the target is unseen if the author of the step did not have it.
//   - A state key names a row by its contract, table and primary key. A row moves when that key changes.
//   - A write is indirect if a trigger or a cascade has made it.
//   - A statement sweeps if it treats all rows of its tables alike, as a backfill does.
package effects
