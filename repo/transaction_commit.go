package repo

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Commit signs the transaction and runs it on the head of the branch. The result is empty if nothing
// was written. Commit ends the transaction, unless [Transaction.Call] fails: then further statements may still repair
// it, for example to satisfy an INVARIANT.
func (t *Transaction) Commit(ctx context.Context, r *Repository, key crypto.Signer) (Result, error) {
	call, writes, err := t.Call(r)
	if err != nil {
		t.release()
		return Result{}, err
	}

	defer t.Rollback()
	if !writes {
		return Result{}, nil
	}
	return r.Call(ctx, key, call)
}

// Call gives the call that commits the transaction. It gives false if the transaction wrote nothing:
// then there is nothing to sign. Call Rollback when the call has run.
func (t *Transaction) Call(r *Repository) (call Call, writes bool, err error) {
	if err := t.checkActive(r); err != nil {
		return call, false, err
	}
	if !t.writes() {
		return call, false, nil
	} else if err := t.enter(r); err != nil {
		return call, false, err
	}
	defer t.owner.Rest()
	if t.Branch == string(t.target.Name) {
		if err := r.checkSameBranch(t.Branch, t.target.ID); err != nil {
			return call, false, err
		}
	}
	if err := t.checkEarlier(r); err != nil {
		return call, false, err
	}
	t.earlier = nil
	if c := t.claim; c != nil {
		r.pipeline.Scratch().Forget(t.begun) // so the next one needs no other workspace, which would have to catch up too
		t.owner.KeepRows(c.lock, c.own)
	}
	whole := *t
	if whole.endPart(); len(whole.parts) == 1 && whole.parts[0].text != nil && (whole.unsigned == "" || whole.parts[0].noRows) {
		p := &whole.parts[0]
		if call, err = t.replayed(r, *p); err == nil && whole.unsigned != "" {
			err = t.Check(r)
		}
		if whole.backfills(*p) {
			call.Preconditions = nil
		}
		if err == nil || p.noRows || !onlyTextFails(err) {
			return call, err == nil, err
		}
		p.text = nil
	}
	size := slicesx.Sum(whole.parts, func(p part) int { return p.size })
	if err = t.Check(r); err == nil && size > rowset.PartSize {
		err = r.pipeline.Scratch().Discard(t.begun)
	}
	if err != nil {
		return call, false, err
	}
	call, writes, err = groupOf(func(emit func(Call) error) error { return whole.eachCall(r, emit) })
	if err != nil {
		return call, false, err
	}
	if call, err = r.groupIfTeamTable(t.state, call); call.IsGroup() {
		call.unchanged = func(head objectstore.Hash) error { return r.checkUnchanged(t.state, head, t.used) }
		call.size, call.ends = size, &t.ended
	}
	return call, writes, err
}

// onlyTextFails reports whether statements that have run one by one cannot be replayed as one call.
func onlyTextFails(err error) bool {
	return fault.Of(err) != nil && slices.Contains([]string{
		fault.NotInTransaction, fault.DeployDoesNotCompile, fault.OutOfGas, fault.TransactionLimit, fault.ChangesTooLarge, fault.MalformedTransaction,
		fault.ArgumentMismatch, fault.NumericOverflow, fault.UnstorableValue, fault.StatementFailed,
	}, fault.Of(err).ID)
}

// Check fails (AG0444) if the head of the branch has other rows than the transaction sees, in a contract that it has used.
func (t *Transaction) Check(r *Repository) error {
	if err := t.checkActive(r); err != nil {
		return err
	}
	head, err := r.ledger.StateOf(t.Branch)
	if err != nil {
		return err
	}
	return cmp.Or(r.checkUnchanged(t.state, head, t.used), t.checkEarlier(r))
}

func (r *Repository) checkUnchanged(state, head objectstore.Hash, contracts []string) error {
	for _, name := range contracts {
		if same, err := r.ledger.Engine().SameContract(state, head, name); !same {
			return cmp.Or(err, changedError(name))
		}
	}
	return nil
}

func changedError(contract string) error {
	return fault.New(fault.SerializationFailure, "Run the transaction again, from BEGIN.", "nothing was committed, because another transaction has changed %s since BEGIN", contract)
}

// own marks a call as part of the transaction.
func (t *Transaction) own(c Call) Call {
	c.ends = &t.ended
	if c.Branch, c.owner = t.Branch, t.owner; t.engine > 1 {
		c.created = t.created
	}
	return c
}

// textCall returns the statements of a part as a call.
func (t *Transaction) textCall(p part) Call {
	var list []sqlcontract.Typed
	for s := p.text; s != nil; s = s.before {
		list = append(list, s.Typed)
	}
	slices.Reverse(list)
	all := sqlcontract.JoinTyped(list)
	call := Call{Contract: all.Contract, Action: all.Text, Args: all.Args}
	if p.draws != nil {
		call.reservation = p.draws.Reservation()
	}
	if 2*p.gas > sqlcontract.DefaultGas { // a merge may find more rows
		call.GasLimit = min(2*p.gas, sqlcontract.MaxGas)
	}
	return t.own(call)
}

// replayed returns the call of the only part, with the precondition that a replay gives the results that the client has seen.
func (t *Transaction) replayed(r *Repository, p part) (Call, error) {
	call, now := t.textCall(p), r.ledger.Now()
	if t.alone && !t.reads {
		return call, nil
	} else if !p.mustTry {
		call.Preconditions = answerIs(p.answer)
		return call, nil
	}
	answer, err := t.try(r, call, now)
	if err == nil && strings.Contains(call.Action, "@") { // @time, for instance
		var later objectstore.Hash
		if later, err = t.try(r, call, now.Add(time.Second)); err == nil && later != answer {
			err = fault.New(fault.NotInTransaction, "Statements may store the time, but must not return it.", "COMMIT could not check a result that depends on the time")
		}
	}
	call.Preconditions = answerIs(answer)
	return call, err
}

func answerIs(hash objectstore.Hash) []sqlcontract.Precondition {
	if hash.IsZero() {
		return nil
	}
	return []sqlcontract.Precondition{{Kind: sqlcontract.AnswerIs, Hash: hash[:]}}
}

// try runs a call on the block that the transaction sees, and returns the hash of its results.
func (t *Transaction) try(r *Repository, call Call, now time.Time) (none objectstore.Hash, err error) {
	by, err := r.previewSigner(t.Branch)
	if err != nil {
		return none, err
	}
	by.account, by.state = t.who, t.state
	d, err := r.beginOnto(by, now, commit.Ordinary, t.Block)
	if err != nil {
		return none, err
	}
	defer d.Abort()
	q, err := d.complete(call.request())
	if err != nil {
		return none, err
	}
	receipt, answer, err := d.Session().Try(q, false)
	return answer.Hash, cmp.Or(err, receiptError(receipt))
}

// eachCall gives the calls and deploys of all parts in order.
func (t *Transaction) eachCall(r *Repository, emit func(Call) error) (err error) {
	contracts := map[string]*sqlcontract.Contract{}
	for _, p := range t.parts {
		mayBeStale := t.reads && !t.backfills(p)
		switch {
		case p.deploys != nil:
			call := t.own(deployCall(p.deploys))
			contracts[call.Contract], call.reservation.Seed = p.deploys, p.seed
			err = emit(call)
		case p.text != nil && (p.noRows || !mayBeStale && p.values <= maxValues):
			call := t.textCall(p)
			call.checksAnswer = mayBeStale
			err = emit(call)
		default:
			err = eachRowSet(p, func(name string, rows []rowset.Change) (err error) {
				if contracts[name] == nil {
					if contracts[name], err = r.ledger.Engine().ContractAt(t.state, name); err != nil {
						return err
					}
				}
				data, err := sqlcontract.EncodeRowChanges(contracts[name], rows)
				if err != nil {
					return err
				}
				return emit(t.own(rowsCall(name, data)))
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// eachRowSet gives the net changes of a part, by contract, in sets that fit a transaction.
func eachRowSet(p part, emit func(contract string, rows []rowset.Change) error) error {
	sets := rowset.Parts{Whole: p.size <= 3*rowset.PartSize, Emit: func(rows []rowset.Change) error {
		for len(rows) > 0 {
			name, _, _, err1 := sqlcontract.RowKey(rows[0].Key)
			prefix, err2 := wire.AppendKey(nil, name)
			n := sort.Search(len(rows), func(i int) bool { return !bytes.HasPrefix(rows[i].Key, prefix) })
			if err := cmp.Or(err1, err2); err != nil {
				return err
			} else if err := emit(name, rows[:n]); err != nil {
				return err
			}
			rows = rows[n:]
		}
		return nil
	}}
	changes, _ := p.to.ReadSince(p.from)
	for c, err := range changes {
		if err != nil {
			return err
		}
		if err := sets.Add(c); err != nil {
			return err
		}
	}
	return sets.Flush()
}

// gasPerByte is the gas that a byte of row changes may use. It has room for the INVARIANTs of the smallest rows.
const gasPerByte = 20

func rowsCall(contract string, data []byte) Call {
	gas := min(sqlcontract.DefaultGas+gasPerByte*uint64(len(data)), sqlcontract.MaxGas)
	return Call{Contract: contract, Action: sqlcontract.RowChanges, Args: map[string]any{sqlcontract.RowsArg: data}, GasLimit: gas}
}
