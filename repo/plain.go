package repo

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/repo/internal/rowtrace"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Plain is a plain database on a branch, or at another revision. It serves the working copy and the SQL sessions of this module. A program
// uses a plain database through package sqldriver.
type Plain struct {
	r        *Repository
	revision string
	key      txlock.Key // its Branch is the id of a block if the revision is no branch
	isBranch bool
}

// Plain returns the plain database with a name, which need not exist.
func (r *Repository) Plain(revision, name string) (Plain, error) {
	p := Plain{r: r, revision: revision, key: txlock.Key{Contract: name}}
	if err := r.ledger.CheckWritable(); err != nil { // a ledger of engine 1 has no plain database to read
		return p, err
	}
	if access, err := r.ledger.Access(); err != nil || access.Restricts(name) {
		return p, cmp.Or(err, access.Refuse("open "+name+" as a plain database"))
	}
	rec, err := r.ledger.Record(revision)
	if p.key.Branch, p.isBranch = rec.ID, err == nil; !p.isBranch {
		p.key.Branch, err = r.ledger.Resolve(revision)
	} else {
		p.revision = string(rec.Name)
	}
	return p, err
}

// Lock returns the lock that its writers take, and the table of locks.
func (p Plain) Lock() (txlock.Key, *txlock.Table) { return p.key, &p.r.locks }

// Head returns its newest block.
func (p Plain) Head() (branch.Block, error) {
	if err := p.r.checkOpen(); err != nil {
		return branch.Block{}, err
	}

	if !p.isBranch {
		return p.r.ledger.History().Read(p.key.Branch)
	}
	return p.r.ledger.History().ReadHead(p.r.ledger.Store(), p.key.Branch)
}

// Shared returns the object that all its sessions share. open makes it, with the path of a new file. The repository closes it.
func (p Plain) Shared(open func(path string) (io.Closer, error)) (io.Closer, error) {
	if err := p.r.checkOpen(); err != nil {
		return nil, err
	}

	type gateKey txlock.Key
	scratch := p.r.pipeline.Scratch()
	shared, err := scratch.Shared(p.key.Branch, gateKey(p.key), func(string) (io.Closer, error) { return &gate{}, nil })
	if err != nil {
		return nil, err
	}
	g := shared.(*gate)
	g.Lock()
	defer g.Unlock()
	return scratch.Shared(p.key.Branch, p.key, open)
}

// gate keeps the first connections of a pool from each copying the database and drawing its own range of keys.
type gate struct{ sync.Mutex }

func (*gate) Close() error { return nil }

// Copy writes some version with a schema to a new file, if a working tree has one. That is faster than writing its rows.
func (p Plain) Copy(s *plaindb.Schema, path string) (v plaindb.Version, err error) {
	return v, p.r.read(p.revision, func(t *sqlcontract.Tree, at branch.Block) error {
		if err = t.MoveTo(at.State); err == nil {
			v, err = t.CopyPlain(s, path)
		}
		return err
	})
}

func (p Plain) rangesKey() []byte {
	return fmt.Appendf(nil, "ranges/%x/%s", p.key.Branch, p.key.Contract)
}

// AssignRanges lets a SQLite database with a version count its keys in the ranges of the branch.
func (p Plain) AssignRanges(conn *sqlite.Conn, v plaindb.Version) error {
	ranges, err := p.ranges()
	if err == nil {
		ranges, err = ranges.Assign(conn, v)
	}
	if err != nil {
		return err
	}
	return p.setRanges(ranges)
}

// HasLostRanges reports whether a database no longer counts in the ranges of the branch, as after a migration. counters has the
// AUTOINCREMENT counter of each table.
func (p Plain) HasLostRanges(counters map[string]int64) (bool, error) {
	if err := p.r.checkOpen(); err != nil {
		return false, err
	}

	own, err := p.ranges()
	if err != nil {
		return false, err
	}
	return own.AreLostIn(counters), nil
}

// noteCounters stores where a compared database counts.
func (p Plain) noteCounters(c *plaindb.Comparison) error {
	if !c.HasDatabase() {
		return nil
	}
	counters, err := c.Ranges()
	if err != nil {
		return err
	}
	own, err := p.ranges()
	if err != nil {
		return err
	}
	return p.setRanges(own.After(counters))
}

// ranges returns where this replica counts the AUTOINCREMENT keys of the branch.
func (p Plain) ranges() (plaindb.Ranges, error) {
	data, err := p.r.ledger.Store().Index(p.rangesKey())
	if errors.Is(err, objectstore.ErrNotFound) {
		return p.firstRanges()
	}
	if err != nil {
		return nil, err
	}

	ranges := plaindb.Ranges{}
	return ranges, json.Unmarshal(data, &ranges)
}

// firstRanges returns the ranges of a branch that has stored none. A table that main creates in the original replica counts from 1.
// Other branches and clones may create the same table, so they draw a range for it.
func (p Plain) firstRanges() (plaindb.Ranges, error) {
	isClone, err := marks.MayBeStale(p.r.ledger.Store(), p.key.Branch)
	if err != nil {
		return nil, err
	}
	if isClone || p.revision != string(branch.Main) {
		return plaindb.DrawnRanges(), nil
	}
	return plaindb.Ranges{}, nil
}

// KeepOwnKeys lets the branch continue after the keys of a file that becomes the database, unless it has a range for one of its tables.
func (p Plain) KeepOwnKeys() error {
	if err := p.r.checkOpen(); err != nil {
		return err
	}

	own, err := p.ranges()
	if err != nil || !maps.Equal(own, plaindb.DrawnRanges()) {
		return err
	}
	return p.setRanges(plaindb.Ranges{})
}

// setRanges stores them, unless the revision takes no writes. It need not follow each key.
func (p Plain) setRanges(ranges plaindb.Ranges) error {
	stored, err := p.ranges()
	if err != nil || !p.isBranch || p.r.ledger.Store().Writable() != nil || maps.EqualFunc(stored, ranges, plaindb.SameRange) {
		return err
	}
	data, err := json.Marshal(ranges)
	if err != nil {
		return err
	}
	return p.r.ledger.Store().Update(func(b objectstore.Batch) error { return b.SetIndex(p.rangesKey(), data) })
}

// Call returns the call that commits what a comparison finds. some is false if that is nothing. owner has the lock, and signed gets the id of the last
// transaction before that can take effect. Both may be nil.
func (p Plain) Call(c *plaindb.Comparison, owner *txlock.Owner, signed func(id objectstore.Hash) error) (call Call, some bool, err error) {
	if err := p.r.checkOpen(); err != nil {
		return call, some, err
	}

	step, fits, err := c.Step()
	if err != nil || fits && step.IsEmpty() {
		return call, false, err
	}
	if p.isBranch {
		if err := checkSameBranch(p.r.ledger, p.revision, p.key.Branch); err != nil {
			return call, false, err
		}
	}
	if err := p.noteCounters(c); err != nil {
		return call, false, err
	}
	call = p.callOf(step)
	call.claims.IsTyped = c.IsTyped
	if fits {
		if call.claims.Rows, err = rowtrace.ClaimOfPlain(p.key.Contract, c.Moves(), step.Rows); err != nil {
			return call, false, err
		}
	}
	if fits && step.Source == "" && c.Deleted != nil {
		if call.claims.Returns, err = claims.ReturnsIn(step.Rows, c.Deleted); err != nil {
			return call, false, err
		}
	}
	isNewTeamTable, err := p.makesTeamTable(c.Old, call)
	if err != nil {
		return call, false, err
	}
	if !fits || isNewTeamTable { // a group also gives the database to the team
		call.Args, call.hasOneMember = nil, fits
		if c.HasDatabase() {
			call.size, err = c.FileSize()
		}
		call.members = func(emit func(Call) error) error {
			if fits {
				return emit(p.callOf(step))
			}
			return c.Steps(func(step plaindb.Step) error { return emit(p.callOf(step)) })
		}
		call.unchanged = func(state objectstore.Hash) error { return p.Check(c.Old, state) }
	}
	call.owner, call.signed = owner, signed
	call.isOnPresent = owner != nil // a working copy has no lock, and its file has all of its earlier commits
	return call, true, err
}

// makesTeamTable reports whether a call creates the database for the team. The state of a database that exists may be in no block,
// because commits wait for a push.
func (p Plain) makesTeamTable(old plaindb.Version, call Call) (bool, error) {
	if old.Source != "" {
		return false, nil
	}
	return p.r.ledger.MakesTeamTable(old.Rows.Root(), call.request())
}

// Check fails (AG0444) unless a state has a version of the database.
func (p Plain) Check(v plaindb.Version, state objectstore.Hash) error {
	if err := p.r.checkOpen(); err != nil {
		return err
	}

	if v.Rows.Root() == state {
		return nil
	}
	there, err := p.r.ledger.Engine().Plain(state, v.Name)
	if err != nil {
		return err
	} else if same, err := v.Equal(there); !same {
		return cmp.Or(err, changedError(v.Name))
	}
	return nil
}

func (p Plain) callOf(step plaindb.Step) Call {
	call := rowsCall(p.key.Contract, append([]byte{}, step.Rows...))
	if call.Branch = p.revision; step.Source != "" {
		call.kind, call.Action, call.GasLimit = sqlcontract.KindDeploy, "", sqlcontract.MaxGas
		call.Args["source"], call.Args[sqlcontract.BaseArg] = step.Source, step.Base
	}
	return call
}

// After returns a version after the transaction with these arguments, which are nil for a group. block has that transaction, or is zero. If it has brought nothing else, the result is
// the block's version, and stored is true.
func (p Plain) After(v plaindb.Version, args map[string]any, block objectstore.Hash) (next plaindb.Version, stored bool, err error) {
	if err := p.r.checkOpen(); err != nil {
		return next, stored, err
	}

	l := p.r.ledger
	if !block.IsZero() {
		b, err := l.History().Read(block)
		if err != nil {
			return v, false, err
		}
		if before, err := l.History().Read(b.Parents[0]); args == nil || err == nil && b.Transactions.Count == 1 && p.Check(v, before.State) == nil {
			next, err = l.Engine().Plain(b.State, v.Name)
			return next, true, err
		}
	}
	var step plaindb.Step
	step.Rows, _ = args[sqlcontract.RowsArg].([]byte)
	step.Source, _ = args["source"].(string)
	next, err = v.After(step, l.Engine().CompilePlain)
	return next, false, err
}
