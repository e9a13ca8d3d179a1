// Package tracking stores what a replica knows about its remotes without asking them, as Git's remote-tracking branches do.
//
// A source is another replica, identified by its address. Each fetch and push records the heads of its source. A remote is a name for
// a source, so a clone can record heads before it has a remote, and a remote with a new address has no heads until the next fetch.
//
//	remote-name/<name>                             the source of a remote
//	remote-head/<hash of the source>/<branch id>   the head of a branch, followed by its name at the source
package tracking

import (
	"errors"
	"fmt"
	"maps"

	"github.com/aergo-git/aergo-git/objectstore/object"
)

const (
	refName = "remote-name/"
	refHead = "remote-head/"
)

// Remotes has the source of each remote, by its name.
type Remotes map[string]string

// ReadRemotes returns the stored remotes.
func ReadRemotes(refs object.Refs) (Remotes, error) {
	remotes := Remotes{}
	err := refs.Refs(refName, func(ref string, source []byte) error {
		remotes[ref[len(refName):]] = string(source)
		return nil
	})
	return remotes, err
}

// WriteRemotes adds to a batch the changes from the stored remotes to the new ones.
func WriteRemotes(b object.Batch, stored, remotes Remotes) error {
	encode := func(source string) []byte { return []byte(source) }
	return writeChanges(b, stored, remotes, func(name string) string { return refName + name }, encode)
}

// A Head is a branch as a source had it.
type Head struct {
	Name  string // at the source; the local name may differ
	Block object.Hash
}

// Heads has the branches of a source, by their ids.
type Heads map[object.Hash]Head

// ReadHeads returns the heads that a source had at the last fetch or push. There are none if it was never reached.
func ReadHeads(refs object.Refs, source string) (Heads, error) {
	heads, prefix := Heads{}, headPrefix(source)
	err := refs.Refs(prefix, func(ref string, value []byte) error {
		id, err := object.ParseHash(ref[len(prefix):])
		if err != nil {
			return fmt.Errorf("ref %s: %w", ref, err)
		}
		if len(value) < object.HashSize {
			return errors.New("ref " + ref + " is too short")
		}
		heads[id] = Head{Name: string(value[object.HashSize:]), Block: object.Hash(value[:object.HashSize])}
		return nil
	})
	return heads, err
}

// WriteHeads adds to a batch the changes from the stored heads of a source to the new ones.
func WriteHeads(b object.Batch, source string, stored, heads Heads) error {
	prefix := headPrefix(source)
	encode := func(h Head) []byte { return append(h.Block[:], h.Name...) }
	return writeChanges(b, stored, heads, func(id object.Hash) string { return prefix + id.String() }, encode)
}

func headPrefix(source string) string {
	return refHead + object.Sum(object.KindSalt, []byte(source)).String()[:16] + "/"
}

// writeChanges sets the refs of the entries that differ between two maps.
func writeChanges[K, V comparable](b object.Batch, before, after map[K]V, ref func(K) string, encode func(V) []byte) error {
	valueIn := func(entries map[K]V, key K) []byte {
		if value, ok := entries[key]; ok {
			return encode(value)
		}
		return nil
	}

	all := map[K]V{}
	maps.Copy(all, before)
	maps.Copy(all, after)
	for key := range all {
		if before[key] == after[key] {
			continue
		}
		if err := b.SetRef(ref(key), valueIn(before, key), valueIn(after, key)); err != nil {
			return err
		}
	}
	return nil
}
