// Package access applies the read rules of main's head to the rows of any state.
//
// [Rules] has the contracts of main. [Rules.For] gives the [Access] of one account, which is nil if nothing is hidden from it. [Access.Row]
// judges one stored row. [Tables] shows a state to SQLite as virtual tables that yield only the visible cells.
//
// # Invariants
//
//   - One function, filter.visible, decides every row. An index only proposes the keys of rows that may be visible.
//   - A reader's SQL runs on a connection that holds no hidden cell, and the conditions of rules run on another. So no expression, view or
//     error message of a query meets hidden data.
//   - A table yields the same rows, in the order of their keys, whether it scans or uses an index. Hidden rows affect only the time.
//   - Tables and columns are matched with main's by their stored names. What has no match is hidden.
//   - A condition that fails on a row, or needs a cell that the row lacks, is false.
package access
