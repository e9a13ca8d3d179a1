package filemerge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// One merge can concern several plain databases. A Merger reads their versions, and a File follows one of them through the commits of the
// source. Packages judge and restate each get files of their own.

// A Merger merges the plain databases that the source has changed.
type Merger struct {
	incoming.Sides
	lines map[objectstore.Hash]*lineage.Side // cache of HistoryOf
}

// NewMerger returns the merger for the sides of a merge.
func NewMerger(s incoming.Sides) *Merger {
	return &Merger{Sides: s, lines: map[objectstore.Hash]*lineage.Side{}}
}

// ChangedFiles returns a new File for each plain database to which the source has committed, in the order of their names.
func (m *Merger) ChangedFiles() (files []*File, err error) {
	commits := map[string][]*incoming.Step{}
	for _, e := range m.Source.InOrder {
		if e.Class == incoming.Tracked {
			commits[e.Contract()] = append(commits[e.Contract()], e)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(commits)) {
		f, err := m.NewFile(name)
		if err != nil {
			return nil, err
		}
		if f != nil {
			f.Steps = commits[name]
			files = append(files, f)
		}
	}
	return files, nil
}

// NewFile returns a file as the target has it, without steps. It returns nil if the name belongs to a contract.
func (m *Merger) NewFile(name string) (*File, error) {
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
	f := &File{Name: name, Ours: ours, Present: ours, written: map[string][][]byte{}}
	if f.rules, err = m.rulesOf(name); err != nil {
		return nil, err
	}
	if f.HasLeftOut, err = m.lacksCommitsOfTarget(name); err != nil {
		return nil, err
	}
	return f, nil
}

// AreAllInFiles tells whether there are state keys, and all of them are those of rows in the files that the source has changed.
func (m *Merger) AreAllInFiles(keys [][]byte) (bool, error) {
	files, err := m.ChangedFiles()
	if err != nil {
		return false, err
	}
	isElsewhere := func(key []byte) bool {
		return !slices.ContainsFunc(files, func(f *File) bool { return f.HasRow(sqlcontract.RowChange{Key: key}) })
	}
	return len(keys) > 0 && !slices.ContainsFunc(keys, isElsewhere), nil
}

// A File is a plain database that the source has changed.
type File struct {
	Name  string
	Steps []*incoming.Step // its commits on the source

	Ours    plaindb.Version     // at the head of the target
	Present plaindb.Version     // after the steps that were merged so far
	picked  []plainmerge.Commit // the changes that lead from Ours to Present
	Learned plainmerge.Memory   // by the merges of these steps
	written map[string][][]byte // the values that these steps have given the present rows, by state key

	rules    plainrules.Rules
	Followed []string // see plainmerge.Input

	AsksAboutOrphans bool // see plainmerge.Input

	HasLeftOut bool // an earlier merge on the source has left out a commit of the target, so its commits are merged one by one

	cursor       fileCursor                        // cache of Merger.versionIn
	laterNumbers map[string]plainmerge.UsedNumbers // cache of Merger.laterNumbers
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

// NoteWritten notes the changes that the merge has signed for the file.
func (f *File) NoteWritten(changes []sqlcontract.RowChange) {
	for _, c := range changes {
		if len(c.New) > 0 {
			f.written[string(c.Key)] = append(f.written[string(c.Key)], c.New)
		} else {
			delete(f.written, string(c.Key))
		}
	}
}
