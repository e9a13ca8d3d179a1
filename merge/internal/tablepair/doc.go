// Package tablepair tells where the columns of the source are on the target.
//
// A [Pair] follows renames, copied columns and rebuilt tables. If a migration of the target has converted values row by row, it converts
// the rows of a step in the same way. A [Matcher] finds the pair for a state key.
package tablepair
