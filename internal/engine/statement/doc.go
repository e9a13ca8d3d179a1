// Package statement cuts and edits SQL as text, and keeps it as it was written. It finds the MIGRATION blocks of a contract and the
// definition of a column, and puts new names into statements.
//
// What a statement reads and writes comes from the compiler's syntax tree, see [sqltype.Usage] and [sqltype.Migration].
// No verifier uses this package.
package statement
