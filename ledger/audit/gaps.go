package audit

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Gaps selects the gaps of a full verification that are expected.
type Gaps struct {
	Erased   bool // blocks that need data which the directory has erased
	Archived bool // blocks that were moved to an archive, and merges of their calls
	Files    bool // files whose contents are missing
}

// Accepted names the causes of the gaps that Accept has accepted, oldest first.
type Accepted struct {
	Erasures []dd.Entry
	Archives []branch.Archive
}

// Accept is Report.Incomplete without the expected gaps. The results in those remain unproven. It fails with AG0603 if data is
// missing that no erasure covers.
func Accept(ctx context.Context, r *ledger.Ledger, report Report, expected Gaps) (a Accepted, err error) {
	if expected.Erased {
		if a.Erasures, err = erasures(r); err == nil && report.Unexecuted > 0 {
			err = checkOnlyErased(ctx, r)
		}
		if err != nil {
			return Accepted{}, err
		}
		report.Unexecuted = 0
	}
	if expected.Archived && report.Shallow > 0 {
		var blocks int
		if a.Archives, blocks, err = archived(r); err != nil {
			return Accepted{}, err
		}
		if report.Shallow = max(0, report.Shallow-blocks); report.Shallow == 0 {
			report.Unjudged = 0
		}
	}
	if expected.Files {
		report.MissingFiles = 0
	}
	return a, report.Incomplete()
}

// erasures returns those of the ledger's directory and of its origins' directories.
func erasures(r *ledger.Ledger) (list []dd.Entry, _ error) {
	for _, p := range r.Parts() {
		for b, err := range p.Directory.Log() {
			if err != nil {
				return nil, err
			}
			entries, err := dd.OperationsOf(b)
			if err != nil {
				return nil, err
			}
			for _, e := range slices.Backward(entries) {
				if _, erases := e.Change.(dd.Erase); erases {
					list = append(list, e)
				}
			}
		}
	}
	slices.Reverse(list)
	return list, nil
}

// checkOnlyErased fails if a block or a received state lacks a value that no directory has erased. Otherwise one lawful erasure would let
// a producer withhold any row, and with it the check of all calls that read the row.
func checkOnlyErased(ctx context.Context, r *ledger.Ledger) error {
	ids, err := r.ErasedIDs()
	if err != nil {
		return err
	}
	erased := slicesx.Set(ids)
	check := func(missing objectstore.Hash) error {
		if !erased[missing] {
			return fmt.Errorf("value %s is missing, although the directory did not erase it", missing.Short())
		}
		return nil
	}
	v, err := standing(ctx, r)
	if err != nil {
		return err
	}
	defer v.close()
	heads, err := v.heads()
	if err != nil {
		return err
	}
	for b, err := range v.history.Walk(false, heads...) {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if err := cmp.Or(missingInLists(r, b, check), missingInState(r, b, check)); err != nil {
			return ledger.Failed("block "+b.ID.Short(), err)
		}
	}
	return nil
}

// missingInLists calls fn with the id of each value that the lists of a block lack.
func missingInLists(r *ledger.Ledger, b branch.Block, fn func(objectstore.Hash) error) error {
	for _, kind := range []objectstore.Kind{objectstore.KindTransactionList, objectstore.KindReceiptList, objectstore.KindChangeList} {
		leaves, err := r.History().Leaves(b, kind)
		if err != nil && !fault.Is(err, branch.ShallowCode) {
			return err
		}
		for _, leaf := range leaves {
			missing, err := sqlcontract.Missing(kind, leaf)
			if err := cmp.Or(err, cmp.Or(slicesx.Map(missing, fn)...)); err != nil {
				return err
			}
		}
	}
	return nil
}

// missingInState calls fn with the id of each value that the received state of a block lacks, if it has one.
func missingInState(r *ledger.Ledger, b branch.Block, fn func(objectstore.Hash) error) error {
	if contract, received, err := r.States().HasReceived(b.ID); err != nil || !received || contract != "" {
		return err
	}
	return prolly.Diff(prolly.Empty(r.Nodes()), prolly.Load(r.Nodes(), b.State), nil, nil, func(key, _, value []byte) error {
		if _, missing := wire.ErasedHash(value); missing {
			return fn(sqlcontract.ValueID(key, value))
		}
		return nil
	})
}

// archived returns the archives of the shallow blocks, and the number of these blocks that are in one.
func archived(r *ledger.Ledger) (list []branch.Archive, blocks int, err error) {
	if list, err = r.History().Archives(); err != nil {
		return nil, 0, err
	}
	used := map[branch.Archive]bool{}
	err = branch.ShallowBlocks(r.Store().ScanIndex, func(id objectstore.Hash) error {
		b, err := r.History().Read(id)
		in := branch.ArchivesOf(list, b)
		for _, a := range in {
			used[a] = true
		}
		blocks += min(len(in), 1)
		return err
	})
	return slices.DeleteFunc(list, func(a branch.Archive) bool { return !used[a] }), blocks, err
}
