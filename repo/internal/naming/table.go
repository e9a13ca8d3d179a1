package naming

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

const (
	refNaming = "naming/"      // + branch id in hex => storedEntry
	refChosen = "chosen-name/" // + branch id in hex => the name that a user has given the branch here, until a naming has it
)

// An Entry is the latest naming of a branch, with what this replica has to know about it.
type Entry struct {
	Signed
	// IsKept says that the user of this replica has deleted the branch only for the others.
	IsKept bool
	// IsAwaited says that the branch was deleted for everybody and is shared again, until this replica has got it back.
	IsAwaited bool

	chosen branch.Name // see refChosen
}

type storedEntry struct {
	Signed    []byte `cbor:"1,keyasint"`
	IsKept    bool   `cbor:"2,keyasint,omitempty"`
	IsAwaited bool   `cbor:"3,keyasint,omitempty"`
}

// Follows reports whether a local branch takes the name of its entry. It does not if the user has given it another one.
func (e Entry) Follows(rec branch.Record) bool {
	return !e.IsKept && rec.Name != e.chosen
}

// A Table has the entries of a replica.
type Table struct {
	entries map[branch.ID]Entry
	claims  map[string]int // how many branches have a name, which is in lower case
}

// decoded has entries by their stored bytes, because a server reads its table for each change that it announces.
var decoded = memo.Map[string, Entry]{Limit: 4096}

// Read returns the table of a replica. It leaves out the branches that the directory has registered, because that has their names.
func Read(l *ledger.Ledger) (Table, error) {
	t := Table{entries: map[branch.ID]Entry{}, claims: map[string]int{}}
	state, err := l.DD().Head()
	if err != nil {
		return t, err
	}
	chosen := map[string]branch.Name{} // by id in hex
	err = l.Store().Refs(refChosen, func(ref string, name []byte) error {
		chosen[ref[len(refChosen):]] = branch.Name(name)
		return nil
	})
	if err != nil {
		return t, err
	}
	err = l.Store().Refs(refNaming, func(ref string, data []byte) error {
		e, err := decoded.Do(string(data), func() (Entry, error) { return decodeEntry(l.ID(), bytes.Clone(data)) })
		if err != nil {
			return fmt.Errorf("the ref %s is damaged: %w", ref, err)
		}
		isInDirectory, err := IsInDirectory(state, e.Branch.ID)
		if err != nil || isInDirectory {
			return err
		}
		e.chosen = chosen[ref[len(refNaming):]]
		t.entries[e.Branch.ID] = e
		if !e.IsDeletion() {
			t.claims[strings.ToLower(string(e.Name))]++
		}
		return nil
	})
	return t, err
}

func decodeEntry(ledgerID objectstore.Hash, data []byte) (Entry, error) {
	var stored storedEntry
	if err := wire.Unmarshal(data, &stored); err != nil {
		return Entry{}, err
	}
	signed, err := Decode(ledgerID, stored.Signed)
	return Entry{Signed: signed, IsKept: stored.IsKept, IsAwaited: stored.IsAwaited}, err
}

// IsInDirectory reports whether a branch is registered, or was so when it was deleted.
func IsInDirectory(state dd.State, id branch.ID) (bool, error) {
	_, isRegistered, err := state.Branch(id)
	if err != nil || isRegistered {
		return isRegistered, err
	}
	_, isDeleted, err := state.Deleted(id)
	return isDeleted, err
}

// Write adds an entry to a batch.
func Write(b objectstore.Batch, refs objectstore.Refs, e Entry) error {
	data, err := wire.Marshal(storedEntry{Signed: e.Bytes, IsKept: e.IsKept, IsAwaited: e.IsAwaited})
	if err != nil {
		return err
	}
	chosen, err := chosenName(refs, e.Branch.ID)
	if err != nil {
		return err
	}
	if chosen == e.Name {
		if err := objectstore.ReplaceRef(b, refs, refChosen+e.Branch.ID.String(), nil); err != nil {
			return err
		}
	}
	return objectstore.ReplaceRef(b, refs, refNaming+e.Branch.ID.String(), data)
}

// Choose adds to a batch that a user gives a local branch another name. The branch then no longer follows its naming, unless that has
// the same name.
func Choose(b objectstore.Batch, l *ledger.Ledger, rec branch.Record, name branch.Name) error {
	if err := branch.Rename(b, l.Store(), rec.Name, name); err != nil {
		return err
	}
	table, err := Read(l)
	if err != nil {
		return err
	}
	chosen := []byte(name)
	if e, _ := table.Get(rec.ID); e.Name == name || name.IsAliasOf(rec.ID) {
		chosen = nil
	}
	return objectstore.ReplaceRef(b, l.Store(), refChosen+rec.ID.String(), chosen)
}

func chosenName(refs objectstore.Refs, id branch.ID) (branch.Name, error) {
	name, err := refs.Ref(refChosen + id.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return "", nil
	}
	return branch.Name(name), err
}

// Len returns the number of entries.
func (t Table) Len() int { return len(t.entries) }

// Get returns the entry of a branch.
func (t Table) Get(id branch.ID) (e Entry, has bool) {
	e, has = t.entries[id]
	return e, has
}

// Has reports whether a branch has an entry.
func (t Table) Has(id branch.ID) bool {
	_, has := t.entries[id]
	return has
}

// All returns the entries in the order of their branches' ids.
func (t Table) All() []Entry {
	return slices.SortedFunc(maps.Values(t.entries), func(a, b Entry) int { return bytes.Compare(a.Branch.ID[:], b.Branch.ID[:]) })
}

// IsClaimed reports whether a branch that is not deleted has a name.
func (t Table) IsClaimed(name branch.Name) bool { return t.claims[strings.ToLower(string(name))] > 0 }

// IsContested reports whether several branches have a name, as when their creators could not reach each other. If the name went to one of
// them, the other's creator would mean somebody else's work by it.
func (t Table) IsContested(name branch.Name) bool { return t.claims[strings.ToLower(string(name))] > 1 }
