// Package gitstore keeps files in a Git repository, under one ref beside its branches and tags.
//
// A [Repository] is a folder or an address at a Git host, with a local cache. A [Store] reads the files of its ref as a [Snapshot], and
// applies a [Change] as one commit. It knows nothing about their contents. docs/formats/git.md describes the tree.
//
// # Invariants
//
//   - The ref moves only from the commit that a change has read. If somebody else was faster, the change is made again.
//   - The host is not trusted: every object is bounded before it is read, and an encrypted file is authenticated with its path.
//   - The installed git does the transfers, so the user's login works. Without it, go-git does them.
package gitstore
