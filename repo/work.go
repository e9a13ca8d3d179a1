package repo

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/audit"
)

// Working trees answer queries and compute the rows of transactions. A false row in a working tree
// would be shown and signed. So this program builds the trees itself from the state, and never
// opens files that another program may have made. It builds all trees again after a verification,
// and if the folder was copied or replaced.

// The file placeFile in the folder of the working trees has the place where this program made the
// folder. The empty file markFile identifies the place: in a copy of the folder it is another file
// with another time.
const (
	placeFile = "place"
	markFile  = "mark"
)

// maxPlace is the maximum size of placeFile.
const maxPlace = 64 << 10

func (r *Repository) workDir() string {
	if r.untouched {
		return r.temporary
	}
	return filepath.Join(r.dir, metaDir, "work")
}

// settleWork checks, before the first working tree is opened, that the folder of the working trees
// was made in this place. Otherwise it removes all working trees. The caller holds mu.
func (r *Repository) settleWork() error {
	if r.settled || r.dir == "" {
		return nil
	}
	if r.untouched {
		var err error
		r.temporary, err = os.MkdirTemp("", "aergo-")
		r.settled = err == nil
		return err
	}
	if here, err := placeOf(r.workDir()); err == nil && here == r.madeIn() {
		r.settled = true
		r.findTrees()
		return nil
	}
	left, err := r.renewWork()
	if left > 0 && r.slow != nil {
		r.slow("This folder was copied or moved, so the tables for queries are made again from the ledger. This takes longer once.")
	}
	return err
}

// madeIn returns the place where the working trees were made, or "" if it is unknown.
func (r *Repository) madeIn() string {
	path := filepath.Join(r.workDir(), placeFile)
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() || info.Size() > maxPlace {
		return ""
	}
	text, _ := os.ReadFile(path) // after an error the place is unknown
	return string(text)
}

// renewWork removes all working trees and writes the place for new ones. It returns the number of
// contracts that had a file. The caller holds mu, and no tree is lent.
func (r *Repository) renewWork() (files int, err error) {
	for _, b := range r.trees {
		_ = b.close() // it is removed
		b.folder = ""
	}
	r.trees = nil
	dir := r.workDir()
	left, _ := filepath.Glob(filepath.Join(dir, "*", "*.db")) // there may be none
	if err = os.RemoveAll(dir); err == nil {                  // removes only the link if dir is a link
		err = os.MkdirAll(dir, 0o700)
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, markFile), nil, 0o600)
	}
	if err != nil {
		return len(left), fmt.Errorf("removing the working trees: %w", err)
	}
	here, err := placeOf(dir)
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, placeFile), []byte(here), 0o600)
	}
	if err != nil {
		return len(left), fmt.Errorf("making the folder of the working trees: %w", err)
	}
	r.settled = true
	return len(left), nil
}

// Verify believes nothing but the ledger id. It reads the directory's chain and
// then every block that a branch or tag reaches, parents first, and checks
// signatures, permissions, links, lists, every node of the state map, and that
// each block's change set leads from its parent's state to its own. With Full
// it also executes every transaction again and compares every root; if a block needs an EVM module
// that is not installed, it checks the rest and fails with AG0930. If it cannot check a block in full for another
// reason, such as an erasure, it checks the rest and fails with audit.IncompleteCode; the Report says what is left.
//
// If it finds nothing false, Verify removes the working trees, so that later reads use only verified data.
func (r *Repository) Verify(ctx context.Context, o audit.Options) (audit.Report, error) {
	report, err := audit.Verify(ctx, r.ledger, o)
	if stopped := ctx.Err(); err != nil && stopped != nil {
		return report, stopped // an interruption says nothing about the ledger
	}
	if err != nil && !fault.Is(err, audit.IncompleteCode) || r.dir == "" {
		return report, err
	}
	if r.untouched {
		left, other := filepath.Glob(filepath.Join(r.dir, metaDir, "work", "*", "*.db"))
		report.Unchecked = len(left)
		return report, cmp.Or(other, err)
	}
	defer r.alone()()
	r.mu.Lock()
	defer r.mu.Unlock()
	renewed, other := r.renewWork()
	report.Renewed = renewed
	return report, cmp.Or(other, err)
}
