// Package files keeps files of any size beside the tables of a ledger.
//
// It is for programs that stream or verify the bytes of stored files; package aergofs gives them paths. Most programs start with
// package aergo, at github.com/aergo-git/aergo-git.
//
// A file is cut into content-defined chunks, so two versions share the chunks that did not change. The name of a file is a hash
// that covers all of its bytes:
//
//	w := store.NewWriter()
//	f, err := w.Write(reader)          // f.Name, f.Size
//	err = w.Flush()                    // now the bytes are on the disk
//	file, err := store.Open(f.Name)    // an io.ReaderAt, whose bytes are verified
//
// # Invariants
//
//   - Whoever reads gets only bytes that have the requested name.
//   - When Flush returns nil, everything that its Writer wrote survives a crash.
//   - Collect removes no chunk of a file that its caller names, and none that was written lately.
//   - Drop removes no chunk of another stored file.
//
// # Format
//
// A file of one chunk is named by its chunk, a longer one by its [List]. Chunks and lists are stored in volumes: files of up to
// 1 GiB, to which needles are only appended. The index of the object store says which volume has a needle, and how far each
// volume is written. Bytes after that point are left over from a crash, and the next writer overwrites them.
// docs/formats/files.md describes the format.
package files
