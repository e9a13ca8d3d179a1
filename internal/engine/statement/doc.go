// Package statement cuts the source of a contract into the parts that a merge needs: its MIGRATION blocks, their steps for single rows, and the
// constraints of a column. It also puts new names into SQL.
//
// It works on tokens, because it keeps the text as it was written. For what statements read and write, see [sqltype.Usage].
// No verifier uses this package.
package statement
