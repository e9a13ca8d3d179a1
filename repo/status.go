package repo

import (
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Status returns the state of the current branch and its ledger.
func (r *Repository) Status() (Status, error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return Status{}, err
	}
	rec, err := r.ledger.Record("")
	if err != nil {
		return Status{}, err
	}
	s := Status{Dir: r.dir, Ledger: r.ledger.ID(), Owner: r.ledger.Owner()}
	if s.Origin, err = r.ledger.Origin(); err != nil {
		return Status{}, err
	}
	if f, err := r.ledger.DD().StandingFork(state); err != nil {
		return Status{}, err
	} else if f != nil {
		s.Unusual = append(s.Unusual, state.Refusal(*f))
	}
	if err := r.ledger.DD().CheckContested(state, rec.ID); fault.Is(err, fault.BranchEquivocation) {
		s.Unusual = append(s.Unusual, err)
	} else if err != nil {
		return Status{}, err
	}
	if s.Erasing, err = r.collector.HeldRows(); err != nil {
		return s, err
	}
	if s.Merging, _, err = r.ledger.OpenMerge(""); err != nil {
		return Status{}, err
	}
	if _, s.MergingEdits, err = openPlanOf(r.ledger, rec.ID); err != nil {
		return Status{}, err
	}
	if s.Branch, err = r.ledger.Describe(state, rec, r.ledger.CurrentName(), r.ledger.History().Read); err != nil {
		return Status{}, err
	}
	if s.Together, err = r.Node(nil).ValidatorStatus(rec.ID); err != nil {
		return Status{}, err
	}
	if s.Engine, err = state.Engine(); err != nil {
		return Status{}, err
	}
	if err := ledger.CheckEngineWrites(s.Engine); err != nil {
		s.Unusual = append(s.Unusual, err)
	}
	if s.Contracts, err = r.ledger.Contracts(""); err != nil && !fault.Is(err, branch.ShallowCode) { // s.Shallow reports that
		return Status{}, err
	}
	if s.Size, err = r.sizes(); err != nil {
		return Status{}, err
	}
	if s.Elsewhere, err = r.Node(nil).BucketStatus(); err != nil {
		return Status{}, err
	}
	if s.Shallow, err = r.ledger.Shallow(); err != nil {
		return Status{}, err
	}
	branches, err := branch.Branches(r.ledger.Store())
	s.Branches = len(branches)
	return s, err
}

// Status is the content of `aergo status`.
type Status struct {
	Dir       string
	Ledger    objectstore.Hash
	Owner     objectstore.Account
	Branch    ledger.Branch
	Contracts []ledger.ContractInfo
	Branches  int
	Engine    uint64
	Origin    *ledger.Origin   // nil if the ledger is not a private branch
	Erasing   []ledger.HeldRow // rows whose value is erased but stays, because the head of a branch has it
	Merging   objectstore.Hash // source block of the open merge into the branch; zero if there is none
	Size      Sizes
	Shallow   *ledger.Shallow  // nil if all is here
	Elsewhere *BucketStatus    // nil if only this machine has the ledger
	Together  *ValidatorStatus // nil if one producer makes the blocks of the branch alone
	// Unusual has problems that the admins must decide: the ledger has engine 1, or the producer of the directory made two
	// chains (AG0607), or the producer of the branch published two heads (AG0606).
	Unusual []error

	MergingEdits bool // the open merge has the conflicts of a plan, and is no merge by cell
}

// Sizes has the approximate sizes of the parts of a ledger on the disk in bytes. The size of the
// states is from before compression.
type Sizes struct {
	Blocks int64 // includes the directory and the index
	States int64
	Trees  int64 // working trees
}

// sizes adds up the files of the ledger.
func (r *Repository) sizes() (s Sizes, err error) {
	states, err := r.ledger.States().Size()
	if err != nil || r.dir == "" {
		return s, err
	}
	s.States, s.Trees = states.Bytes, bytesBelow(r.pipeline.TreeDir())
	s.Blocks = max(0, r.storeSize()-s.States)
	return s, nil
}

// storeSize adds up the files of the object store.
func (r *Repository) storeSize() int64 {
	if r.dir == "" {
		return 0
	}
	return bytesBelow(filepath.Join(r.dir, metaDir, "db"))
}

// bytesBelow adds up the files below a folder. Files may disappear meanwhile.
func bytesBelow(dir string) (total int64) {
	_ = filepath.WalkDir(dir, func(_ string, e os.DirEntry, err error) error {
		if err != nil {
			return nil
		}
		if info, err := e.Info(); err == nil && !e.IsDir() {
			total += info.Size()
		}
		return nil
	})
	return total
}
