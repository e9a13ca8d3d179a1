package merge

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
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The commits of a tracked SQLite file name rows by their keys, and the engine applies them so. Package plainmerge follows the rows instead.
// This file gives it the versions that it needs, and file_history.go what has happened between them.

// A file is a plain database that the source has changed.
type file struct {
	name  string
	steps []*step

	ours    plaindb.Version     // at the head of the target
	present plaindb.Version     // after the steps that were merged so far
	picked  []plainmerge.Commit // the changes that lead from ours to it
	learned plainmerge.Memory   // by the merges of these steps
	written map[string][][]byte // the values that these steps have given the present rows, by state key
	asked   map[string]askedRow // by state key, the last conflict to which the choice for that key has applied

	isPicked     bool // its commits are merged one by one, as in a cherry-pick
	hasLeftOut   bool // see lacksCommitsOfTarget
	awaitsChoice bool // an earlier commit of a cherry-pick has a conflict
	isRefused    bool // the target does not take one of the commits
	cursor       fileCursor

	laterNumbers map[string]plainmerge.UsedNumbers // cache of judge.laterNumbers
	laterNeeds   map[sqlcontract.Once]bool         // cache of restater.laterNeeds
}

// A fileCursor is the last version that was read from the source.
type fileCursor struct {
	plaindb.Version
	block objectstore.Hash
	done  int // number of the block's transactions that it has
}

// addFileStep notes a commit of a plain database.
func (j *judge) addFileStep(e *step) error {
	f, err := j.fileNamed(e.contract())
	if f != nil {
		f.steps = append(f.steps, e)
	}
	return err
}

// fileNamed returns nil if the target has a contract with the name.
func (j *judge) fileNamed(name string) (*file, error) {
	if f := j.files[name]; f != nil {
		return f, nil
	}
	head, err := j.History.Read(j.Target)
	if err != nil {
		return nil, err
	}
	if c, err := j.Engine.ContractAt(head.State, name); err == nil && c.Plain() == nil {
		return nil, nil
	}
	ours, err := j.Engine.Plain(head.State, name)
	if err != nil {
		return nil, err
	}
	f := &file{name: name, ours: ours, present: ours, written: map[string][][]byte{}, asked: map[string]askedRow{}}
	if f.hasLeftOut, err = j.lacksCommitsOfTarget(name); err != nil {
		return nil, err
	}
	j.files[name] = f
	return f, nil
}

func (j *judge) filesInOrder() (list []*file) {
	for _, name := range slices.Sorted(maps.Keys(j.files)) {
		list = append(list, j.files[name])
	}
	return list
}

func (j *judge) versionAt(block objectstore.Hash, name string) (plaindb.Version, error) {
	b, err := j.History.Read(block)
	if err != nil {
		return plaindb.Version{}, err
	}
	return j.Engine.Plain(b.State, name)
}

// versionIn returns a file after the first n transactions of a block.
func (j *judge) versionIn(f *file, block objectstore.Hash, n int) (plaindb.Version, error) {
	b, err := j.History.Read(block)
	if err != nil {
		return plaindb.Version{}, err
	}
	if n == int(b.Transactions.Count) {
		return j.Engine.Plain(b.State, f.name)
	}
	if f.cursor.block != block || f.cursor.done > n {
		first, err := j.versionAt(b.Parents[0], f.name)
		if err != nil {
			return first, err
		}
		f.cursor = fileCursor{Version: first, block: block}
	}

	for ; f.cursor.done < n; f.cursor.done++ {
		if f.cursor.Version, err = j.versionAfter(f.cursor.Version, b, f.cursor.done); err != nil {
			return plaindb.Version{}, err
		}
	}
	return f.cursor.Version, nil
}

// versionAfter applies the transaction at a position of a block to a version.
func (j *judge) versionAfter(v plaindb.Version, b branch.Block, position int) (plaindb.Version, error) {
	changes, err := j.guard.rows.of(b.ID, position)
	if err != nil {
		return v, err
	}
	deploy, deploys, err := sqlcontract.DeploymentIn(changes)
	if err != nil {
		return v, err
	}
	if deploys && deploy.Contract == v.Name {
		versions, _, err := j.guard.versionsIn(b.ID, position, v.Name)
		if err != nil {
			return v, err
		}
		v.Schema = versions[0].Contract().Plain()
	}
	return withChanges(v, changes)
}

// withChanges applies those of some changes, which are in the order of their keys, that belong to a database.
func withChanges(v plaindb.Version, changes []sqlcontract.RowChange) (plaindb.Version, error) {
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

// pickInput returns the versions for the cherry-pick of one commit.
func (j *judge) pickInput(f *file, e *step) (in plainmerge.Input, err error) {
	block, position, err := j.wholeExecution(e)
	if err != nil {
		return in, err
	}
	if in.Base, err = j.versionIn(f, block, position); err != nil {
		return in, err
	}
	if in.Theirs.Version, err = j.versionIn(f, block, position+1); err != nil {
		return in, err
	}
	if in.LaterNumbers, err = j.laterNumbers(f); err != nil {
		return in, err
	}
	if in.Later, err = j.versionAt(f.steps[len(f.steps)-1].Block, f.name); err != nil {
		return in, err
	}
	in.Theirs.History, in.IsPick = plainmerge.NoHistory{}, true

	target := j.historyOf(j.Target, block)
	target.commits = sync.OnceValues(func() ([]plainmerge.Commit, error) { return j.commitsOfTarget(f, block) })
	in.Ours.Version, in.Earlier, in.Careful = f.present, f.learned, j.terms.Careful
	in.Ours.History = pickHistory{target, j.historyOf(block, j.Target), f.written}
	in.Compile = j.Engine.CompilePlain
	return in, nil
}

// advanceTo makes a version the present one.
func (f *file) advanceTo(v plaindb.Version) {
	f.picked = append(f.picked, plainmerge.Commit{Before: f.present, After: v, IsCopy: true})
	f.present = v
}

// wholeExecution returns the last place where a commit has made all its changes. A merge by cell runs a deploy without its rows.
func (j *judge) wholeExecution(e *step) (block objectstore.Hash, position int, err error) {
	if err := j.locate(e); err != nil {
		return block, 0, err
	}
	for block, position = e.Block, e.position; ; {
		b, err := j.History.Read(block)
		if err != nil || len(b.Parents) < 2 {
			return block, position, err
		}
		record, err := branch.ReadMergeRecord(j.Store, b.MergeRecord)
		if err != nil || record.Kind != branch.Consistent {
			return block, position, err
		}

		earlier, at, err := j.executionAt(e.id, b.Parents[1])
		if err != nil || earlier.IsZero() {
			return block, position, err
		}
		block, position = earlier, at
	}
}

// mergeInput returns the versions for the merge of the source up to a block, from a merge base.
func (j *judge) mergeInput(f *file, base, source objectstore.Hash) (in plainmerge.Input, err error) {
	if in.Base, err = j.versionAt(base, f.name); err != nil {
		return in, err
	}
	if in.Theirs.Version, err = j.versionAt(source, f.name); err != nil {
		return in, err
	}
	if in.LaterNumbers, err = j.laterNumbers(f); err != nil {
		return in, err
	}
	in.Ours.Version, in.Compile, in.Careful = f.ours, j.Engine.CompilePlain, j.terms.Careful
	err = j.addHistories(&in, f, base, source)
	return in, err
}

const crosswiseObstacle = "the branches have merged each other crosswise, and their merge bases give different results"

// mergeFile merges a file up to a block of the source. If the branches have crossed, all merge bases must give the same result.
func (j *judge) mergeFile(f *file, source objectstore.Hash, choose func(plainmerge.Conflict) plainmerge.Choice) (first plainmerge.Result, in plainmerge.Input, err error) {
	bases, err := j.History.MergeBases(source, j.Target)
	if err != nil {
		return first, in, lacking(err)
	}
	for i, base := range bases {
		if j.mayHavePushed() {
			if base, err = j.afterArrivedCommits(f, base, source); err != nil {
				return first, in, err
			}
		}
		if in, err = j.mergeInput(f, base, source); err != nil {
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
			first.Obstacles = append(first.Obstacles, crosswiseObstacle)
		}
	}
	if len(bases) == 0 {
		return plainmerge.Result{Version: f.ours, Obstacles: []string{"the branches have no common block"}}, in, nil
	}
	return first, in, nil
}
