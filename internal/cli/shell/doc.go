// Package shell is the SQL shell of aergo sql: it splits input into statements, edits lines with history and completion, and runs
// commands such as .tables. The caller executes the statements, see [Shell].
package shell
