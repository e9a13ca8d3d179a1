package repo

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"errors"
	"slices"
	"sort"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Commit signs the transaction and runs it on the head of the branch. The result is empty if nothing
// was written. Commit ends the transaction, unless [Transaction.Call] fails: then further statements may still repair
// it, for example to satisfy an INVARIANT.
func (t *Transaction) Commit(ctx context.Context, r *Repository, key crypto.Signer) (Result, error) {
	res, _, err := t.CommitBy(r, func(call Call) (Result, error) { return r.Call(ctx, key, call) })
	return res, err
}

// CommitBy is Commit for a caller that signs and runs the call itself. writes is false if there was nothing to sign.
//
// submit may get a second call, if no block has admitted the first one. That is because the first call is not tried before it is signed,
// and may prove to have another effect than the statements had.
func (t *Transaction) CommitBy(r *Repository, submit func(Call) (Result, error)) (res Result, writes bool, err error) {
	for how := untried; ; {
		call, writes, err := t.commitCall(r, how)
		if err != nil {
			t.release()
			return Result{}, false, err
		}
		if writes {
			res, err = submit(call)
		}

		isRefused := fault.Is(err, fault.SerializationFailure) || errors.Is(err, sqlcontract.ErrUndecided)
		switch {
		case !call.isFirstTry || !isRefused:
			return res, writes, t.endCommit(r, err)
		case errors.Is(err, errNoGate):
			how = tried
		default:
			how = afterRefusal
		}
	}
}

// endCommit ends a transaction whose call has had a result, and returns the error for its client.
func (t *Transaction) endCommit(r *Repository, err error) error {
	defer t.Rollback()
	if err == nil && t.touched != nil {
		r.touched.note(t.on.record.ID, t.touched)
	}

	// If each statement has satisfied a constraint, only a concurrent transaction can have made the commit violate it.
	isViolation := fault.Is(err, fault.UniqueViolation) || fault.Is(err, fault.ForeignKeyViolation)
	if isViolation && len(t.joined) > 0 && !t.deferred && !t.alone {
		return notCommitted(errors.New("it collides with a concurrent one: " + err.Error()))
	}
	return err
}

// An attempt says how careful a commit has to be.
type attempt int

const (
	untried      attempt = iota // this replica may refuse the call without a trace, and then gets another one
	tried                       // the call is the only one
	afterRefusal                // as tried, and the statements have failed as one call, or have changed other rows
)

// Call gives the call that commits the transaction. It gives false if the transaction wrote nothing:
// then there is nothing to sign. Call Rollback when the call has run.
func (t *Transaction) Call(r *Repository) (call Call, writes bool, err error) {
	return t.commitCall(r, tried)
}

func (t *Transaction) commitCall(r *Repository, how attempt) (call Call, writes bool, err error) {
	if err := t.checkActive(r); err != nil {
		return call, false, err
	}
	if !t.writes() {
		return call, false, nil
	} else if err := t.enter(r); err != nil {
		return call, false, err
	}
	defer t.owner.Rest()
	if err := t.beginCommit(r); err != nil {
		return call, false, err
	}

	whole := *t
	whole.endPart()
	if err := whole.checkQueriesReplay(r); err != nil {
		return call, false, err
	}
	if len(whole.parts) == 1 && whole.parts[0].text != nil && (whole.unsigned == "" || whole.parts[0].noRows) {
		p := &whole.parts[0]
		call, isSigned, err := whole.textCommit(r, *p, how)
		if isSigned || err != nil {
			return call, err == nil, err
		}
		p.text = nil
	}
	return whole.partsCommit(r)
}

// beginCommit makes the checks that every commit needs, and gives up what others can use meanwhile.
func (t *Transaction) beginCommit(r *Repository) error {
	if t.Branch == string(t.target.Name) {
		if err := checkSameBranch(r.ledger, t.Branch, t.target.ID); err != nil {
			return err
		}
	}
	if err := t.checkEarlier(r); err != nil {
		return err
	}
	t.earlier = nil
	if err := t.checkSelected(r); err != nil {
		return err
	}

	if t.claim != nil || t.locksRows() {
		r.pipeline.Scratch().Forget(t.begun) // so the next one needs no other workspace, which would have to catch up too
	}
	if c := t.claim; c != nil {
		t.owner.KeepRows(c.lock, c.own)
	}
	return nil
}

// partsCommit returns the call or the group that signs each part by itself.
func (t *Transaction) partsCommit(r *Repository) (call Call, writes bool, err error) {
	if err := t.checkWritesReplay(r); err != nil {
		return call, false, err
	}
	if err := t.Check(r); err != nil {
		return call, false, err
	}
	if err := t.checkReferences(r); err != nil {
		return call, false, err
	}
	size := slicesx.Sum(t.parts, func(p part) int { return p.size })
	if size > rowset.PartSize {
		if err := r.pipeline.Scratch().Discard(t.begun); err != nil {
			return call, false, err
		}
	}

	call, writes, err = groupOf(func(emit func(Call) error) error { return t.eachCall(r, emit) })
	if err != nil {
		return call, false, err
	}
	call, err = groupIfTeamTable(r.ledger, t.state, call)
	if call.IsGroup() {
		call.size, call.ends = size, &t.ended
	}
	if call.IsGroup() || t.isolation == Serializable {
		call.unchanged = t.unchangedCheck(r, t.reliedOn())
	}
	return call, writes, err
}

// reliedOn returns the contracts that must not have changed at all, unless the transaction is signed as its statements.
func (t *Transaction) reliedOn() []string {
	if t.checksReads() {
		return t.used
	}
	return t.locked
}

// unchangedCheck returns a commitOf.unchanged for some contracts.
func (t *Transaction) unchangedCheck(r *Repository, contracts []string) func(objectstore.Hash) error {
	return func(head objectstore.Hash) error { return checkUnchanged(r.ledger, t.state, head, contracts) }
}

// Check fails (AG0444) if the head of the branch has other rows than the transaction sees, in a contract that it has used. Under
// ReadCommitted and RepeatableRead only the contracts count that it has locked whole.
func (t *Transaction) Check(r *Repository) error {
	if err := t.checkActive(r); err != nil {
		return err
	}
	head, err := r.ledger.StateOf(t.Branch)
	if err != nil {
		return err
	}
	return cmp.Or(checkUnchanged(r.ledger, t.state, head, t.reliedOn()), t.checkEarlier(r))
}

func checkUnchanged(l *ledger.Ledger, state, head objectstore.Hash, contracts []string) error {
	for _, name := range contracts {
		if same, err := l.Engine().SameContract(state, head, name); !same {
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
	c.claims.ReplacesList = t.ReplacesList
	c.Branch, c.owner, c.created = t.Branch, t.owner, t.created
	return c
}

// eachCall gives the calls and deploys of all parts in order.
func (t *Transaction) eachCall(r *Repository, emit func(Call) error) (err error) {
	contracts := map[string]*sqlcontract.Contract{}
	for _, p := range t.parts {
		switch {
		case p.deploys != nil:
			call := t.own(deployCall(p.deploys))
			contracts[call.Contract], call.reservation.Seed = p.deploys, p.seed
			err = emit(call)
		case t.signsText(p):
			call := t.textCall(p)
			call.checksAnswer = t.mayBeStale(p)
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
				call := t.own(rowsCall(name, data))
				call.GasLimit = cmp.Or(t.RowsGasLimit, call.GasLimit)
				if p.size <= rowset.PartSize { // otherwise the writes of a row may be in several sets
					if call.claims.Rows, err = p.trace.Claim(p.from, p.to, name, rows); err != nil {
						return err
					}
				}
				return emit(call)
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// signsText reports whether eachCall signs a part as its statements.
func (t *Transaction) signsText(p part) bool {
	return p.text != nil && (p.noRows || !t.mayBeStale(p) && p.values <= maxValues)
}

// mayBeStale reports whether a part that has a text may rely on rows that have changed since.
func (t *Transaction) mayBeStale(p part) bool {
	isUnlocked := t.locksRows() && !slices.Contains(t.locked, p.text.Contract)
	return (t.reads || isUnlocked) && !t.backfills(p)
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
