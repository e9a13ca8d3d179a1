// Package prolly is the state map: an ordered, history-independent Merkle map.
//
// A Map is one immutable state, identified by its root. Equal content has an equal root,
// whatever the order of edits. Apply returns a new Map that shares all unchanged nodes
// with the old one.
//
//	cache := prolly.Shared(store)                  // one for all maps of a store
//	m := prolly.Load(cache, root)                  // or prolly.Empty(cache)
//	m, err := m.Apply([]prolly.Edit{{Key: k, Value: v}, {Key: gone}})
//	stored, err := m.Write(batch.PutHashed)        // nodes that are not stored yet
//	err = batch.Commit(); stored()                 // stored only if Commit succeeded
//
// Get, Scan and Cursor read a map. Diff and Walk3 compare maps; the cost depends on the
// number of changes. Prove makes a proof that can be checked with only the root.
//
// # Form
//
// The entries of the map are divided into leaves. The first keys, ids and row counts of
// the leaves are the entries of inner nodes, and so on up to a level with one node: the
// root. Where a node begins depends only on nearby keys (boundary.go), so an edit
// rewrites one path and at most a few neighbours, even if an attacker chooses all keys.
// node.go and docs/formats/state-map.md describe the stored form and the id of a node.
// The two formats (format.go) share the constants in limits.go.
//
// # Invariants
//
//   - The bytes of a node never change, so any goroutine may read a Map.
//   - A Map is complete before any Write: a new node can be reached through its parent's kids, and a new large value through its leaf.
//   - The id of a leaf covers only the hash of each value. So Map.Erase can remove a value without changing the id, and a value over
//     MaxInline is an object of its own.
//   - No hash depends on clocks, map order, floats or the number of cores.
package prolly
