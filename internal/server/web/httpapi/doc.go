// Package httpapi lets any language use a ledger: JSON over HTTP, below /api/v1/LEDGER/.
//
//	handler := httpapi.Handler(gateway.New(gateway.Options{Find: …, Authenticate: …}))
//
// Each operation is a function from a struct of parameters to a record of package jsonview. From these types huma makes the
// OpenAPI document, so the document cannot differ from the responses. router.go lists the groups of routes. manual.go has the
// description of each operation, with a curl example; a test runs each example.
//
// # Invariants
//
//   - A request reads through a view of the ledger that is limited to its account's rights. A client that may not
//     read a ledger gets the same response as for one that does not exist.
//   - A GET changes nothing. A proof publishes the head of a branch, as when somebody clones the ledger.
//   - Data that is addressed by a block id never changes, so caches keep it.
//   - The package decides nothing about a ledger: ledger reads, repo writes.
package httpapi
