// Package tablerow reads the rows of the state map for a merge. It decodes keys and values, matches the columns of two versions of a table,
// and follows foreign keys. A [Row] has the versions of one row on both sides, and the result.
//
// It knows no history and decides nothing. A row that is erased, or that its table cannot read, gives [ErrUnreadable].
package tablerow
