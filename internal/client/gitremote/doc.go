// Package gitremote makes a Git repository a remote. A [Remote] is a repo.Source, and a [Target] also takes pushes, so the usual fetch
// and push run over them. docs/formats/git.md describes the files.
//
// A Git host runs none of our code. So the replica that pushes does the work of a server without a key: it moves heads only forward,
// keeps names unique, stores requests for their producer, and removes what is outdated. No reader relies on that.
//
// # Invariants
//
//   - Readers verify everything, as from any other replica.
//   - Each write is one commit, which is decided on the commit before it. So two pushes at once lose nothing.
//   - A replica remembers what it has seen there (seen.go). It reports a repository that lacks any of it, and sends no plain data to
//     one that was encrypted.
package gitremote
