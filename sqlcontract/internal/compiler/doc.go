// Package compiler turns the source of a contract in AERGOSQL into an [ir.Contract]. It works in two stages:
//
//	source -> parser (parse*.go) -> compiler (compile*.go) -> ir.Contract
//
// The parser reads AERGOSQL's own statements and cuts out the SQL between them. It uses no database. The compiler then creates
// the schema in an empty in-memory database, reads the layout of the tables back, and has SQLite prepare each piece of SQL once.
// An [Authorizer] refuses SQL that a contract may not use, and diagnose.go translates SQLite's errors to errors with a place in
// the source and a remedy.
//
// # Use
//
// [Compile] is the entry point for a deploy, and [Check] for an author who wants to see all errors. Two kinds of code can be
// compiled only later, against a compiled contract: a MIGRATION block needs the version that it replaces ([CompileMigration]), and
// ad-hoc statements arrive with a transaction ([CompileAdhoc]). Callers cache the results.
//
// A migration compiles hundreds of versions that differ in one statement. So [Compile] remembers the tables and indexes of large
// contracts (part.go), and assembles a later version from them (assembly.go). It then prepares only what the changes can affect.
// The result is the same, with the same [Work]. An error always comes from compiling the whole source.
//
// A process that only uses a deployed contract calls [Load], which skips the work that proves its tables and indexes valid.
//
// The executor must prepare statements under the same conditions as the compiler. So it calls [SetLimits] on each connection, and
// installs the result of [NewAuthorizer].
//
// # Invariants
//
//   - The result depends only on the arguments and on the linked SQLite. This includes the code of an error and the [Work] spent,
//     because a receipt has the code and gas pays for the work. So the order and number of statements that the compiler prepares
//     belong to the engine, and cannot change for a released engine.
//   - The work for any source is bounded by [MaxWork].
//   - Whatever compiles can be prepared by the executor, and can be read by a query at the head and at an older block.
package compiler
