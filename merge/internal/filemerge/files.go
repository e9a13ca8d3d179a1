package filemerge

import (
	"bytes"
	"maps"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The commits of a tracked SQLite file name rows by their keys, and the engine applies them so. Package plainmerge follows the rows instead.
// This file gives it the versions that it needs, and history.go what has happened between them.

// A File is a plain database that the source has changed.
type File struct {
	Name  string
	Steps []*incoming.Step

	Ours    plaindb.Version     // at the head of the target
	Present plaindb.Version     // after the steps that were merged so far
	picked  []plainmerge.Commit // the changes that lead from ours to it
	Learned plainmerge.Memory   // by the merges of these steps
	Written map[string][][]byte // the values that these steps have given the present rows, by state key
	Asked   map[string]AskedRow // by state key, the last conflict to which the choice for that key has applied

	IsPicked     bool // its commits are merged one by one, as in a cherry-pick
	HasLeftOut   bool // an earlier merge on the source has left out a commit of the target, so its commits are merged one by one too
	AwaitsChoice bool // an earlier commit of a cherry-pick has a conflict
	IsRefused    bool // the target does not take one of the commits
	cursor       fileCursor

	laterNumbers map[string]plainmerge.UsedNumbers // cache of Merger.laterNumbers
	LaterNeeds   map[sqlcontract.Once]bool         // the transactions that later waiting work needs; nil until it is read
}

// A fileCursor is the last version that was read from the source.
type fileCursor struct {
	plaindb.Version
	block objectstore.Hash
	done  int // number of the block's transactions that it has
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

func (m *Merger) versionAt(block objectstore.Hash, name string) (plaindb.Version, error) {
	b, err := m.Past.History.Read(block)
	if err != nil {
		return plaindb.Version{}, err
	}
	return m.Past.Engine.Plain(b.State, name)
}

// versionIn returns a file after the first n transactions of a block.
func (m *Merger) versionIn(f *File, block objectstore.Hash, n int) (plaindb.Version, error) {
	b, err := m.Past.History.Read(block)
	if err != nil {
		return plaindb.Version{}, err
	}
	if n == int(b.Transactions.Count) {
		return m.Past.Engine.Plain(b.State, f.Name)
	}
	if f.cursor.block != block || f.cursor.done > n {
		first, err := m.versionAt(b.Parents[0], f.Name)
		if err != nil {
			return first, err
		}
		f.cursor = fileCursor{Version: first, block: block}
	}

	for ; f.cursor.done < n; f.cursor.done++ {
		if f.cursor.Version, err = m.versionAfter(f.cursor.Version, b, f.cursor.done); err != nil {
			return plaindb.Version{}, err
		}
	}
	return f.cursor.Version, nil
}

// versionAfter applies the transaction at a position of a block to a version.
func (m *Merger) versionAfter(v plaindb.Version, b branch.Block, position int) (plaindb.Version, error) {
	changes, err := m.Blocks.Changes(b.ID, position)
	if err != nil {
		return v, err
	}
	deploy, deploys, err := sqlcontract.DeploymentIn(changes)
	if err != nil {
		return v, err
	}
	if deploys && deploy.Contract == v.Name {
		versions, _, err := m.Blocks.VersionsIn(b.ID, position, v.Name)
		if err != nil {
			return v, err
		}
		v.Schema = versions[0].Contract().Plain()
	}
	return WithChanges(v, changes)
}

// WithChanges applies those of some changes, which are in the order of their keys, that belong to a database.
func WithChanges(v plaindb.Version, changes []sqlcontract.RowChange) (plaindb.Version, error) {
	prefix, err := wire.AppendKey(nil, v.Name)
	if err != nil {
		return v, err
	}
	var edits []prolly.Edit
	for _, c := range changes {
		if !bytes.HasPrefix(c.Key, prefix) {
			continue
		}
		edit := prolly.Edit{Key: c.Key}
		if len(c.New) > 0 {
			edit.Value = c.New
		}
		edits = append(edits, edit)
	}
	v.Rows, err = v.Rows.Apply(edits)
	return v, err
}

// PickInput returns the versions for the cherry-pick of one commit.
func (m *Merger) PickInput(f *File, e *incoming.Step) (in plainmerge.Input, err error) {
	block, position, err := m.wholeExecution(e)
	if err != nil {
		return in, err
	}
	if in.Base, err = m.versionIn(f, block, position); err != nil {
		return in, err
	}
	if in.Theirs.Version, err = m.versionIn(f, block, position+1); err != nil {
		return in, err
	}
	if in.LaterNumbers, err = m.laterNumbers(f); err != nil {
		return in, err
	}
	if in.Later, err = m.versionAt(f.Steps[len(f.Steps)-1].Block, f.Name); err != nil {
		return in, err
	}
	in.Theirs.History, in.IsPick = plainmerge.NoHistory{}, true

	target := m.HistoryOf(m.Past.Target, block)
	target.commits = sync.OnceValues(func() ([]plainmerge.Commit, error) { return m.commitsOfTarget(f, block) })
	in.Ours.Version, in.Earlier, in.Careful = f.Present, f.Learned, m.Terms.Careful
	in.Ours.History = pickHistory{target, m.HistoryOf(block, m.Past.Target), f.Written}
	in.Compile = m.Past.Engine.CompilePlain
	return in, nil
}

// AdvanceTo makes a version the present one.
func (f *File) AdvanceTo(v plaindb.Version) {
	f.picked = append(f.picked, plainmerge.Commit{Before: f.Present, After: v, IsCopy: true})
	f.Present = v
}

// wholeExecution returns the last place where a commit has made all its changes. A merge by cell runs a deploy without its rows.
func (m *Merger) wholeExecution(e *incoming.Step) (block objectstore.Hash, position int, err error) {
	if err := e.Locate(); err != nil {
		return block, 0, err
	}
	for block, position = e.Block, e.Position; ; {
		b, err := m.Past.History.Read(block)
		if err != nil || len(b.Parents) < 2 {
			return block, position, err
		}
		record, err := branch.ReadMergeRecord(m.Past.Store, b.MergeRecord)
		if err != nil || record.Kind != branch.Consistent {
			return block, position, err
		}

		earlier, at, err := m.Past.ExecutionAt(e.ID, b.Parents[1])
		if err != nil || earlier.IsZero() {
			return block, position, err
		}
		block, position = earlier, at
	}
}

// mergeInput returns the versions for the merge of the source up to a block, from a merge base.
func (m *Merger) mergeInput(f *File, base, source objectstore.Hash) (in plainmerge.Input, err error) {
	if in.Base, err = m.versionAt(base, f.Name); err != nil {
		return in, err
	}
	if in.Theirs.Version, err = m.versionAt(source, f.Name); err != nil {
		return in, err
	}
	if in.LaterNumbers, err = m.laterNumbers(f); err != nil {
		return in, err
	}
	in.Ours.Version, in.Compile, in.Careful = f.Ours, m.Past.Engine.CompilePlain, m.Terms.Careful
	err = m.addHistories(&in, f, base, source)
	return in, err
}

const CrosswiseObstacle = "the branches have merged each other crosswise, and their merge bases give different results"

// Merge merges a file up to a block of the source. If the branches have crossed, all merge bases must give the same result.
func (m *Merger) Merge(f *File, source objectstore.Hash, choose func(plainmerge.Conflict) plainmerge.Choice) (first plainmerge.Result, in plainmerge.Input, err error) {
	bases, err := m.Past.History.MergeBases(source, m.Past.Target)
	if err != nil {
		return first, in, history.Lacking(err)
	}
	for i, base := range bases {
		if m.mayHavePushed() {
			if base, err = m.afterArrivedCommits(f, base, source); err != nil {
				return first, in, err
			}
		}
		if in, err = m.mergeInput(f, base, source); err != nil {
			return first, in, err
		}
		in.Choose = choose
		result, err := plainmerge.Merge(in)
		if err != nil {
			return first, in, err
		}
		result.FollowsRows = result.FollowsRows || first.FollowsRows
		first.FollowsRows = result.FollowsRows
		if i == 0 || len(first.Conflicts) == 0 && len(result.Conflicts) > 0 {
			first = result
			continue
		}

		isSame, err := result.HasSameContent(first.Version)
		if err != nil {
			return first, in, err
		}
		if !isSame && len(first.Conflicts) == 0 {
			first.Obstacles = append(first.Obstacles, CrosswiseObstacle)
		}
	}
	if len(bases) == 0 {
		return plainmerge.Result{Version: f.Ours, Obstacles: []string{"the branches have no common block"}}, in, nil
	}
	return first, in, nil
}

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

// AddCommits notes the commits among the steps of the source.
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

// IsChangedBy tells whether an outcome is that of a commit of the file, or has changed its rows, as a revert does.
func (f *File) IsChangedBy(o model.Outcome) bool {
	return o.Transaction.Header().Contract == f.Name || slices.ContainsFunc(o.Changes, f.HasRow)
}

// AreAllInFiles tells whether there are state keys, and all of them are those of rows in the files that the source has changed.
func (m *Merger) AreAllInFiles(keys [][]byte) bool {
	isElsewhere := func(key []byte) bool {
		contract, _, _, err := sqlcontract.RowKey(key)
		return err != nil || m.Files[contract] == nil
	}
	return len(keys) > 0 && !slices.ContainsFunc(keys, isElsewhere)
}

// HasRow tells whether a change is that of a row of the file.
func (f *File) HasRow(c sqlcontract.RowChange) bool {
	contract, _, _, err := sqlcontract.RowKey(c.Key)
	return err == nil && contract == f.Name
}

// MergeAllSteps merges all commits of a file without choices. origins has the versions of both sides, or nothing if the result is one of them.
func (m *Merger) MergeAllSteps(f *File, isKnown func(*incoming.Step) bool) (merged plainmerge.Result, origins []plaindb.Version, err error) {
	if !m.Terms.Source.IsZero() && !f.HasLeftOut {
		merged, in, err := m.Merge(f, m.Terms.Source, nil)
		if err != nil || merged.Rows == in.Theirs.Rows {
			return merged, nil, err
		}
		return merged, []plaindb.Version{f.Ours, in.Theirs.Version}, nil
	}

	origins = []plaindb.Version{f.Ours}
	for _, e := range f.Steps {
		if isKnown(e) {
			continue
		}
		in, err := m.PickInput(f, e)
		if err != nil {
			return merged, nil, err
		}
		next, err := plainmerge.Merge(in)
		if err != nil {
			return merged, nil, err
		}
		merged.Add(next)
		f.Learned.Add(next.Learned)
		f.AdvanceTo(next.Version)
		origins = append(origins[:1], in.Theirs.Version)
	}
	merged.Version = f.Present
	return merged, origins, nil
}
