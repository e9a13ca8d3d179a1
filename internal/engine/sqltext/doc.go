// Package sqltext has the operations on SQL text that need only tokens, and neither a grammar nor a database.
//
// [Canonical] gives the form in which two statements are compared. [Definitions] splits a CREATE TABLE into its columns and
// constraints. An [Editor] replaces tokens in a text and maps offsets of the result back to the original, so that an error in the
// edited text can be shown where its author wrote it. A [Cursor] reads tokens from left to right, for the small parsers
// outside the compiler. [MigrationBlocks] finds the migrations in the source of a contract.
//
// The text need not be valid SQL. Tokens that are not replaced keep their bytes, and so do the comments between them.
package sqltext
