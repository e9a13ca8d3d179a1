package filemerge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// One merge can concern several plain databases, and packages judge and restate both work on them. This file has the state that they share:
// a Merger for the merge, and a File for each database.

// A Merger merges the plain databases that the source has changed.
type Merger struct {
	incoming.Sides
	Files map[string]*File                   // by name
	lines map[objectstore.Hash]*lineage.Side // cache of HistoryOf
}

// NewMerger returns a merger that has no files yet.
func NewMerger(s incoming.Sides) *Merger {
	return &Merger{Sides: s, Files: map[string]*File{}, lines: map[objectstore.Hash]*lineage.Side{}}
}

// AddCommits gives each commit of the source to its file.
func (m *Merger) AddCommits() error {
	for _, e := range m.Source.InOrder {
		if e.Class != incoming.Tracked {
			continue
		}
		f, err := m.FileNamed(e.Contract())
		if err != nil {
			return err
		}
		if f != nil {
			f.Steps = append(f.Steps, e)
		}
	}
	return nil
}

// FileNamed returns the state of a file in this merge, and creates it on first use. It returns nil if the name belongs to a contract.
func (m *Merger) FileNamed(name string) (*File, error) {
	if f := m.Files[name]; f != nil {
		return f, nil
	}
	head, err := m.Past.History.Read(m.Past.Target)
	if err != nil {
		return nil, err
	}
	if c, err := m.Past.Engine.ContractAt(head.State, name); err == nil && c.Plain() == nil {
		return nil, nil
	}
	ours, err := m.Past.Engine.Plain(head.State, name)
	if err != nil {
		return nil, err
	}
	f := &File{Name: name, Ours: ours, Present: ours, Written: map[string][][]byte{}, Asked: map[string]AskedRow{}}
	if f.HasLeftOut, err = m.lacksCommitsOfTarget(name); err != nil {
		return nil, err
	}
	m.Files[name] = f
	return f, nil
}

// InOrder returns the files in the order of their names.
func (m *Merger) InOrder() (list []*File) {
	for _, name := range slices.Sorted(maps.Keys(m.Files)) {
		list = append(list, m.Files[name])
	}
	return list
}

// AreAllInFiles tells whether there are state keys, and all of them are those of rows in the files that the source has changed.
func (m *Merger) AreAllInFiles(keys [][]byte) bool {
	isElsewhere := func(key []byte) bool {
		contract, _, _, err := sqlcontract.RowKey(key)
		return err != nil || m.Files[contract] == nil
	}
	return len(keys) > 0 && !slices.ContainsFunc(keys, isElsewhere)
}

// A File is a plain database that the source has changed.
type File struct {
	Name  string
	Steps []*incoming.Step // its commits on the source

	Ours    plaindb.Version     // at the head of the target
	Present plaindb.Version     // after the steps that were merged so far
	picked  []plainmerge.Commit // the changes that lead from Ours to Present
	Learned plainmerge.Memory   // by the merges of these steps
	Written map[string][][]byte // the values that these steps have given the present rows, by state key
	Asked   map[string]AskedRow // by state key, the last conflict to which the choice for that key has applied

	IsPicked     bool // its commits are merged one by one, as in a cherry-pick
	HasLeftOut   bool // an earlier merge on the source has left out a commit of the target, so its commits are merged one by one too
	AwaitsChoice bool // an earlier commit of a cherry-pick has a conflict
	IsRefused    bool // the target does not take one of the commits

	cursor       fileCursor                        // cache of Merger.versionIn
	laterNumbers map[string]plainmerge.UsedNumbers // cache of Merger.laterNumbers
	LaterNeeds   map[sqlcontract.Once]bool         // the transactions that later waiting work needs; nil until it is read
}

// IsChangedBy tells whether an outcome is that of a commit of the file, or has changed its rows, as a revert does.
func (f *File) IsChangedBy(o model.Outcome) bool {
	return o.Transaction.Header().Contract == f.Name || slices.ContainsFunc(o.Changes, f.HasRow)
}

// HasRow tells whether a change is that of a row of the file.
func (f *File) HasRow(c sqlcontract.RowChange) bool {
	contract, _, _, err := sqlcontract.RowKey(c.Key)
	return err == nil && contract == f.Name
}

// AdvanceTo makes a version the present one.
func (f *File) AdvanceTo(v plaindb.Version) {
	f.picked = append(f.picked, plainmerge.Commit{Before: f.Present, After: v, IsCopy: true})
	f.Present = v
}
