// Package effects compares what a step did to the rows of a contract on the source with what it does on the target.
//
// A [Comparer] pairs the rows of both runs by their identity, sets aside what triggers and cascades have written, and asks package
// cellmerge about each remaining cell. The result is an [Effect], with the merged rows and their conflicts. [Comparer.Compare] does that for
// a step that has run, and [Comparer.MergeRows] for one that means only its changes, or has failed.
//
// It runs no transaction, and does not decide whether a merge stops.
package effects
