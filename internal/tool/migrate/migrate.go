package migrate

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

type hash = objectstore.Hash

// Report describes a finished migration.
type Report struct {
	From         objectstore.Hash `json:"from"`
	Ledger       objectstore.Hash `json:"ledger"`
	Blocks       int              `json:"blocks"`
	Transactions int              `json:"transactions"`
	Branches     int              `json:"branches"`
	Tags         int              `json:"tags"`
	Notes        []string         `json:"notes,omitempty"` // what has no effect in the new ledger
}

// Run migrates the ledger in the folder from to the folder to, which must be absent or empty. key must sign for the ledger's owner.
// If prepare is not nil, it gets the finished folder before that has its final name. Run only reads from, and after an error there is
// no ledger in to.
func Run(ctx context.Context, from, to string, key crypto.Signer, prepare func(dir string) error) (_ Report, err error) {
	work, err := newWorkspace(from, to)
	if err != nil {
		return Report{}, err
	}
	defer func() { err = errors.Join(err, work.close()) }()
	if err := work.copyStore(ctx); err != nil {
		return Report{}, err
	}
	report, err := convert(ctx, work, key)
	if err == nil {
		err = verify(ctx, work.ledger())
	}
	if err == nil && prepare != nil {
		err = prepare(work.ledger())
	}
	if err != nil {
		return Report{}, fmt.Errorf("nothing was migrated: %w", err)
	}
	return report, work.commit()
}

// A migration writes the new ledger.
type migration struct {
	old    *oldLedger
	new    *ledger.Ledger // its store keeps writes in memory until Save
	key    crypto.Signer
	signer sign.Descriptor // the owner's present keys
	salt   hash            // of the genesis, and so of main
	first  dd.State        // after directory block 0, which all imported blocks name

	lineage  branch.Lineage
	blocks   map[hash]hash                    // new ids by old ones
	branches map[hash]hash                    // likewise
	heads    map[hash]hash                    // new blocks by new branch
	txs      map[hash]sqlcontract.Transaction // by old id, without arguments; a merge block repeats a transaction
	notes    []string
}

func convert(ctx context.Context, work *workspace, key crypto.Signer) (_ Report, err error) {
	store, err := openStore(work.archive())
	if err != nil {
		return Report{}, err
	}
	defer store.close()
	m := &migration{key: key, heads: map[hash]hash{}, blocks: map[hash]hash{}, branches: map[hash]hash{}, txs: map[hash]sqlcontract.Transaction{}}
	if m.old, err = readLedger(ctx, store); err != nil {
		return Report{}, err
	}
	db, err := objectstore.Open(storeIn(work.ledger()), objectstore.Options{NodeHash: prolly.NodeHash, Whole: sqlcontract.Whole})
	if err != nil {
		return Report{}, err
	}
	unsaved := db.Over()
	defer func() { err = errors.Join(err, unsaved.Close(), db.Close()) }()
	m.new = ledger.New(unsaved, time.Now)
	if err := errors.Join(m.run(ctx), m.new.States().Close()); err != nil {
		return Report{}, err
	}
	state, err := m.new.DD().Head()
	if err != nil {
		return Report{}, err
	}
	tags, err := state.Tags()
	if err != nil {
		return Report{}, err
	}
	return Report{m.old.id, m.new.ID(), len(m.blocks), len(m.txs), len(m.heads), len(tags), m.notes}, unsaved.Save()
}

func (m *migration) run(ctx context.Context) error {
	if err := m.checkRefs(); err != nil {
		return err
	}
	if err := m.writeGenesis(); err != nil {
		return err
	}
	if err := m.writeBlocks(ctx); err != nil {
		return err
	}
	if err := m.writeBranches(); err != nil {
		return err
	}
	if err := m.noteOpenMerges(); err != nil {
		return err
	}
	if err := m.writeDirectory(); err != nil {
		return err
	}
	return m.checkRevocations(ctx)
}

func verify(ctx context.Context, dir string) error {
	r, err := repo.Open(dir, repo.Options{})
	if err != nil {
		return err
	}
	_, err = r.Verify(ctx, audit.Options{Full: true})
	return errors.Join(err, r.Close())
}

func storeIn(dir string) string { return filepath.Join(dir, ".aergo", "db") }

// damaged returns the error for old data that fails a check.
func damaged(what string, args ...any) error {
	return fault.New(fault.Damaged, "Migrate a backup or another copy of the old ledger.", "the old ledger is damaged: "+what, args...)
}

// cannot returns the error for valid old data that the new ledger cannot hold.
func cannot(next, what string, args ...any) error {
	return fault.New(fault.EarlierFormat, next, what, args...)
}

const keepOld = "Keep using this ledger with the version of aergo that wrote it, commit 3b70cc67."

// engine is that of a migrated ledger.
const engine = 2

func (m *migration) note(format string, args ...any) {
	m.notes = append(m.notes, fmt.Sprintf(format, args...))
}
