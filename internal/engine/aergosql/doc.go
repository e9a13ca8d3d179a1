// Package aergosql has the lexer and the formatter of AERGOSQL, and the checks that need
// only the words of a text: no schema, no state, no SQLite.
//
// # Use
//
//	for _, t := range aergosql.Split(text) { … }   // tokens: text[t.Start:t.End]
//	s, err := aergosql.NewSource(name, text)       // a contract's text, for the compiler
//	laid, err := aergosql.Format(name, text)       // the text in the standard layout
//
// [Split] and [Lex] take any text, also queries and tests, and never fail. [NewSource]
// is for contracts: it refuses tokens that no contract may hold, such as REAL numbers,
// names outside ASCII, collations and CASTs that give a REAL. The compiler in package
// sqlcontract checks everything that depends on the meaning of a statement.
//
// Errors for people show the place in the text ([Source.Fail], [ErrorAt]):
//
//	shop:3:12: the number 1.5 is a REAL, …
//	 3 | SELECT 1.5
//	   |        ^
//
// # Invariants
//
//   - Tokens end where SQLite's own tokenizer ends them, because we cut pieces of SQL
//     by our tokens and SQLite prepares the pieces. FuzzLexPrepare compares the two
//     tokenizers.
//   - The tokens of Lex, blanks and comments included, concatenate to the text. So an
//     offset always points into the author's text.
//   - The limits and the refusals of NewSource belong to engine 1: all nodes must agree
//     on which deploy is refused.
//   - Format changes blanks and the case of keywords, nothing else.
//
// All functions are safe for concurrent use. A Source is immutable.
package aergosql
