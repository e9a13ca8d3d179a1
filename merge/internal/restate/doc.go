// Package restate makes the script of a merge whose replay would lose data.
//
// A verifier computes the verdicts of a merge again, so a merge can neither change an edit nor exclude one that succeeds. But a picked block
// may exclude any transaction. So a picked block excludes such an edit, and the merging account signs the merged change in its place.
//
// A [Restater] goes through the steps in a session that is never stored. It keeps each step that needs no change. For the others it applies
// people's choices, and makes the merged rows with package apply. The result is a [Script], or the conflicts that still need a choice.
package restate
