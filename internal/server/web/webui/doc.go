// Package webui shows a ledger in a browser: its history, tables, rows, contracts and people.
//
// Each page is a function from a visit to its data (home.go, history.go, table.go …) and a template of the same name in
// pages/. The same address with .json gives the data, with .csv its list, and with .proof the proof of a row or call.
//
// The subpackage browse writes the queries for exploring tables, chart turns rows into series, changelog describes blocks, and
// edit has the changes that signing runs with a browser's key.
//
// # Invariants
//
//   - A page reads with the rights of the visitor, and a GET changes nothing. Only a proof publishes the head of
//     its branch, as a clone does.
//   - Reading needs no script, and a page loads nothing from another host.
//   - Text from contracts, rows and names is always escaped, never used as markup.
package webui
