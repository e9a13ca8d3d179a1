// Package judge collects the findings about one run through the steps of the source. A finding is one reason why the result is not what the
// authors meant. The package changes no row; package finding says whether the merge stops for a finding or only lists it.
//
// Read [Judge.Included] first. During a replay, the planner reports to a [Judge] in this order:
//
//   - For each step: [Judge.Included] if it has run, [Judge.Excluded] if it has failed, [Judge.Known] if the target has had it already, or
//     [Judge.Stopped] if the guard has stopped it.
//   - After the last step: [Judge.Files] for the plain databases, and [Judge.Undone] for the edits and calls that the source has reverted.
//   - [Judge.Conclude] adds the findings about whole units, and returns all of them. [Judge.Traits] then tells the planner which other ways
//     to merge are safe. After a merge by cell, [Judge.ConcludeByCell] takes the place of Conclude.
//
// Package restate runs the steps itself, and also calls the parts of these functions, above all [Judge.Arrive] and [Judge.Miss].
// Most files have one check each. A function judgeX may add findings, and a function noteX records something for later.
//
// # Terms
//
//   - A step (e in the code) is one transaction of the source. A unit has the steps of one SQL transaction or import, which must arrive
//     together. A step is missing if its change does not arrive.
//   - To replay a step is to run it in the session (s), which has the target's head and the earlier steps. "There" means on the source, and
//     "here" means in the session. An effect (x) is the comparison of both runs by package effects.
//   - To restate a step is to sign its merged change in its place. A merge by cell is the consistent merge, which merges the rows
//     three-way. These are the two other ways to merge.
//   - In a row, Base and Theirs are the versions before and after the step on the source, and Ours is the target's version.
//   - A value of the target is unseen if the author of the step did not have it.
//   - A state key names a row by its contract, table and primary key. A row moves when that key changes.
//   - A statement sweeps if it treats all rows of its tables alike, as a backfill does.
//   - Waiting work is what a clone has signed and its upstream has not accepted yet.
package judge
