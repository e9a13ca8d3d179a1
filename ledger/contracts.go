package ledger

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Contracts lists the contracts in force at a revision (empty: the current
// branch's head).
func (r *Ledger) Contracts(rev string) ([]ContractInfo, error) {
	t, err := r.treeAt(rev)
	if err != nil {
		return nil, err
	}
	defer t.Close()
	list, err := t.Contracts()
	if err != nil {
		return nil, err
	}
	infos := make([]ContractInfo, len(list))
	for i, c := range list {
		if infos[i], err = DescribeContract(t, c.Name, c.Version, c.Version); err != nil {
			return nil, err
		}
	}
	return infos, nil
}

// Contract returns a compiled contract and its version, owner and deploy. name may include an older
// version: shop@1.
func (r *Ledger) Contract(rev, name string) (*sqlcontract.Contract, ContractInfo, error) {
	t, err := r.treeAt(rev)
	if err != nil {
		return nil, ContractInfo{}, err
	}
	defer t.Close()
	name, number, versioned := strings.Cut(name, "@")
	c, _, current, err := t.Contract(name)
	if err != nil {
		return nil, ContractInfo{}, err
	}
	if current == 0 { // a system contract
		return c, ContractInfo{Name: name, Owner: r.owner, Author: r.owner, Code: c.Code, Current: true}, nil
	}
	version := current
	if versioned {
		if version, err = strconv.Atoi(number); err != nil || version < 1 {
			return nil, ContractInfo{}, fault.New(fault.InvalidRevision, "", "%s@%s is not a version: write a number from 1 after @", name, number)
		}
		v, err := t.Version(name, version)
		if err != nil {
			return nil, ContractInfo{}, err
		}
		if c, err = sqlcontract.Compile(name, v.Source); err != nil {
			return nil, ContractInfo{}, err
		}
	}
	info, err := DescribeContract(t, name, version, current)
	return c, info, err
}

// ActiveContract returns the contract that runs the calls at a revision. It is much faster than Contract.
func (r *Ledger) ActiveContract(rev, name string) (*sqlcontract.Contract, error) {
	state, err := r.StateOf(rev)
	if err != nil {
		return nil, err
	}
	return r.engine.ContractAt(state, name)
}

// ContractState returns a state that has the contracts of a block. It picks the newest such state on the block's branch, because
// the state of an old block may have to be computed again.
func (r *Ledger) ContractState(b branch.Block) (objectstore.Hash, error) {
	return (&ContractStates{r: r}).Of(b)
}

// ContractStates caches ContractState for the blocks of one line. It is fast for consecutive blocks.
type ContractStates struct {
	r            *Ledger
	branch       branch.ID
	since, until branch.Number    // blocks of the branch that have these contracts
	last         objectstore.Hash // the block with the number until
	state        objectstore.Hash
}

// ContractStates gives the states for the blocks of a line.
func (r *Ledger) ContractStates() *ContractStates { return &ContractStates{r: r} }

// Of is ContractState.
func (c *ContractStates) Of(b branch.Block) (objectstore.Hash, error) {
	if !c.state.IsZero() && c.branch == b.Branch && c.since <= b.Number && b.Number <= c.until {
		// A provisional or a dropped block can have the branch and the number of one of these blocks.
		if isOnLine, err := c.r.history.OnLine(b.ID, c.last); err != nil || isOnLine {
			return c.state, err
		}
	}
	r := c.r
	some, err := r.Unindexed()
	if err != nil || some { // a shallow block may contain a deploy
		return b.State, err
	}
	last, err := branch.Head(r.db, b.Branch)
	if err != nil || last.IsZero() {
		return b.State, err
	}
	if ok, err := r.history.OnLine(b.ID, last); err != nil || !ok {
		return b.State, err
	}
	deployed, err := wire.AppendKey(nil, "aergo_contract", "current")
	if err != nil {
		return b.State, err
	}
	var since branch.Number
	err = r.history.Changed(r.db.ScanIndex, last, deployed, true, func(d branch.Block) (bool, error) {
		if d.Number <= b.Number {
			since = d.Number
			return false, nil
		}
		last = d.Parents[0]
		return true, nil
	})
	if err != nil {
		return b.State, err
	}
	if archived, err := r.history.Shallow(last); err != nil || archived {
		return b.State, err
	}
	newest, err := r.history.Read(last)
	if err == nil {
		c.branch, c.since, c.until, c.state = b.Branch, since, b.Number, newest.State
		c.last = b.ID
	}
	return newest.State, err
}

// Tree opens the state that Of returns. The caller closes the tree.
func (c *ContractStates) Tree(b branch.Block) (*sqlcontract.Tree, error) {
	state, err := c.Of(b)
	if err != nil {
		return nil, err
	}
	return c.r.TreeOf(state)
}

func (r *Ledger) treeAt(rev string) (*sqlcontract.Tree, error) {
	root, err := r.StateOf(rev)
	if err != nil {
		return nil, err
	}
	return r.TreeOf(root)
}

// NeedEngine refuses to make or execute blocks of an engine that this program does not have.
// Without the engine, this program can still read blocks and the directory, and verify change sets,
// state roots and signatures.
func NeedEngine(n uint64, what string) error {
	if n <= sqlcontract.MaxEngine {
		return nil
	}
	return fault.New(fault.NewerEngine, "Update the program. You can still read and verify the ledger, and change its directory.",
		"%s needs engine %d, and this program has engine %d", what, n, sqlcontract.MaxEngine)
}

// CurrentEngine returns the number of the engine by which the next block of any branch runs.
func (l *Ledger) CurrentEngine() (uint64, error) {
	s, err := l.state()
	if err != nil {
		return 0, err
	}
	return s.Engine()
}

// MayAsk refuses to sign a change of the directory that this program cannot check. For example,
// whoever puts an engine in force must have that engine.
func MayAsk(change dd.Change) error {
	if c, ok := change.(dd.SetEngine); ok {
		return NeedEngine(c.Engine, "activating it")
	}
	return nil
}

// CheckEngine checks that the engine of a block was in force at the directory block that the block
// names.
func CheckEngine(state dd.State, b branch.Header) error {
	engine, err := state.Engine()
	if err == nil && b.Engine != engine {
		err = fmt.Errorf("it was made with engine %d, but engine %d is current", b.Engine, engine)
	}
	return err
}

// CheckEngineIn is CheckEngine for a block of a proof. The directory block may belong to another
// ledger.
func CheckEngineIn(states map[objectstore.Hash]dd.State, b branch.Header) error {
	state, ok := states[b.Directory]
	if !ok {
		return nil
	}
	return CheckEngine(state, b)
}

// Used tells whether an account has made a call with Call.AnyAction and this idempotency key on a branch (empty: the
// current one).
func (l *Ledger) Used(branch string, account objectstore.Account, key string) (bool, error) {
	if l.asks != nil && *l.asks != account {
		if err := l.CheckUnrestricted("look up the calls of others"); err != nil {
			return false, err
		}
	}
	rec, err := l.Record(branch)
	if err != nil {
		return false, err
	}
	state, err := l.HeadState(rec.ID)
	if err != nil {
		return false, err
	}
	salt, err := sqlcontract.IdempotencySalt(l.ID(), "", "", "", key)
	if err != nil {
		return false, err
	}
	_, status, err := sqlcontract.SeenIn(prolly.Load(l.Nodes(), state).Get, sqlcontract.KeyedOnce(account, salt))
	return status != 0, err
}

// Alter returns a draft after further CREATE, ALTER and DROP statements at a revision; see sqlcontract.Engine.Alter.
func (l *Ledger) Alter(rev string, d sqlcontract.Draft, statements ...string) (sqlcontract.Draft, error) {
	state, err := l.StateOf(rev)
	if err != nil {
		return d, err
	}
	for _, sql := range statements {
		if d, err = l.Engine().Alter(state, d, sql); err != nil {
			return d, err
		}
	}
	return d, d.CheckReferences(d.Described(), nil)
}
