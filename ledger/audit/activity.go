package audit

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Activity lists who did what in the verified blocks. A transaction that a merge ran again counts
// once, in the block for which it was signed.
type Activity struct {
	First, Last time.Time // times of the first and last block
	Signers     []Signer  // by account
	Deploys     []Deploy  // parents first
	Patches     []Patch   // parents first
	Edits       []Edit    // every change of rows without an action, parents first

	Verified map[objectstore.Hash]bool // the verified blocks
}

// Signer is an account that signed blocks or transactions.
type Signer struct {
	Account      objectstore.Account
	Blocks       int
	Transactions int
	Refused      int // number of refused transactions; they changed nothing
	First, Last  time.Time
}

// Act is a transaction, and the block and branch where it ran.
type Act struct {
	Transaction objectstore.Hash
	Account     objectstore.Account
	Branch      string
	Block       objectstore.Hash
	Time        time.Time // of the block
}

// Deploy is a version of a contract that came into force.
type Deploy struct {
	Act
	Contract string
	Version  int
	Migrated bool // its MIGRATION ran
}

// Patch is a revert, or a merge by cell in which somebody chose values. Activity.Edits also has the
// other changes that no action made.
type Patch struct {
	Act
	Text   string
	Rows   uint64 // changed rows
	Chosen []ledger.Chosen
}

// recorder collects the Activity.
type recorder struct {
	Activity
	signers map[objectstore.Account]*Signer
	names   ledger.Names
}

func (a *recorder) signer(account objectstore.Account, at time.Time) *Signer {
	s := a.signers[account]
	if s == nil {
		s = &Signer{Account: account, First: at, Last: at}
		a.signers[account] = s
	}
	if at.Before(s.First) {
		s.First = at
	}
	if at.After(s.Last) {
		s.Last = at
	}
	return s
}

func (a *recorder) result() *Activity {
	for _, account := range slices.Sorted(maps.Keys(a.signers)) {
		a.Signers = append(a.Signers, *a.signers[account])
	}
	return &a.Activity
}

// noted adds a verified block to the activity, if the options ask for it.
func (v *run) noted(b branch.Block, txs []ledger.Body, receipts []sqlcontract.Receipt) error {
	if v.activity == nil {
		return nil
	}
	a, at := v.activity, time.UnixMilli(b.Time).UTC()
	if a.names.Branches == nil {
		var err error
		if a.names, err = v.r.Names(); err != nil {
			return err
		}
	}
	if a.First.IsZero() || at.Before(a.First) {
		a.First = at
	}
	if at.After(a.Last) {
		a.Last = at
	}
	a.signer(b.Producer, at).Blocks++
	var merged []branch.Verdict
	if !b.MergeRecord.IsZero() {
		rec, err := branch.ReadMergeRecord(v.r.Store(), b.MergeRecord)
		if err != nil {
			return err
		}
		merged = rec.Verdicts
	}
	on := cmp.Or(a.names.Branches[b.Branch], b.Branch.Short()) // a deleted branch has no name
	actOf := func(t ledger.Body) Act { return Act{t.Id, t.Header.Account, on, b.ID, at} }
	for i, t := range txs {
		if i < len(merged) && v.checked[merged[i].Block] { // it counts in its own block
			continue
		}
		s := a.signer(t.Header.Account, at)
		s.Transactions++
		if receipts[i].Status != sqlcontract.StatusOK {
			s.Refused++
			continue
		}
		act := actOf(t)
		switch t.Header.Kind {
		case sqlcontract.KindDeploy:
			d := Deploy{Act: act, Contract: t.Header.Contract}
			var err error
			if d.Version, d.Migrated, err = v.version(b, t); err != nil {
				return err
			}
			a.Deploys = append(a.Deploys, d)
		case sqlcontract.KindPatch:
			p := Patch{Act: act, Text: t.Text(nil), Rows: receipts[i].Changed}
			if t.Header.OfMerge() {
				var err error
				if p.Chosen, err = v.r.ChosenAt(b, t.Args); err != nil {
					return err
				}
				if len(p.Chosen) == 0 { // the merge rules decided everything
					continue
				}
			}
			a.Patches = append(a.Patches, p)
		}
	}
	return v.noteEdits(b, txs, receipts, len(merged), actOf)
}

// version returns the version of a contract that a deploy created, and whether its MIGRATION ran.
func (v *run) version(b branch.Block, t ledger.Body) (number int, migrated bool, err error) {
	tree, err := v.r.TreeOf(b.State)
	if err != nil {
		return 0, false, err
	}
	defer tree.Close()
	if number, err = tree.VersionOf(t.Header.Contract); err != nil {
		return 0, false, err
	}
	source, _ := t.Args["source"].(string)
	for n := number; n > 0; n-- { // the block may have a later deploy as well
		version, err := tree.Version(t.Header.Contract, n)
		if err != nil {
			return 0, false, err
		}
		if version.Source != source {
			continue
		}
		c, err := sqlcontract.Compile(t.Header.Contract, source)
		if err != nil {
			return 0, false, err
		}
		return n, slices.ContainsFunc(c.Migrations, func(m *sqlcontract.Migration) bool { return m.From == n-1 }), nil
	}
	return number, false, nil // the source was erased
}
