package audit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// If describes the change that WhatIf simulates.
type If struct {
	Contract, Source string              // a contract, and the replacement source that is in force from the start
	Modules          sqlcontract.Modules // that the source names
	Without          objectstore.Hash    // a transaction that does not run
}

// WhatIfResult reports how the results would differ after the simulated change.
type WhatIfResult struct {
	Since, Head branch.Block
	Calls       int // transactions that ran again
	Answers     []OtherAnswers
	Rows        []ledger.RowDiff // differences between the rows at Head and the simulated rows
}

// OtherAnswers groups the transactions whose result changes from Was to Now.
type OtherAnswers struct {
	Was, Now string // a code, or "ok"
	Count    int
	First    []OtherAnswer // the first few of them
}

// OtherAnswer is a transaction whose result changes.
type OtherAnswer struct {
	ledger.CallSummary                    // the recorded call
	Number             branch.Number      // of its block
	Said               sqlcontract.Output // the recorded answer
	Now                sqlcontract.Receipt
}

// mostNamed is the maximum length of OtherAnswers.First.
const mostNamed = 3

// WhatIf re-executes the transactions after the block since, up to the block head on the same line, with the change that with
// describes. It works in memory and writes nothing.
//
// A later deploy of with.Contract does not run. A merge by cell writes its recorded rows.
func WhatIf(ctx context.Context, r *ledger.Ledger, since, head string, with If) (res WhatIfResult, err error) {
	if err := r.CheckUnrestricted("replay a transaction"); err != nil {
		return res, err
	}
	for _, end := range []struct {
		rev string
		b   *branch.Block
	}{{since, &res.Since}, {head, &res.Head}} {
		id, err := r.Resolve(end.rev)
		if err == nil {
			*end.b, err = r.History().Read(id)
		}
		if err != nil {
			return res, err
		}
	}
	if ok, err := r.History().OnLine(res.Since.ID, res.Head.ID); err != nil {
		return res, err
	} else if !ok {
		return res, fault.New(fault.NoSuchObject, "To see the first-parent history: aergo log --first-parent", "block %s is not in the first-parent history of block %s", res.Since.ID.Short(), res.Head.ID.Short())
	}
	tree, err := r.TreeOf(res.Since.State)
	if err != nil {
		return res, err
	}
	defer tree.Close()
	w := &whatIf{WhatIfResult: &res, If: with, ctx: ctx, r: r, groups: map[[2]string]*OtherAnswers{}}
	engine, err := r.CurrentEngine()
	if err != nil {
		return res, err
	}
	start := sqlcontract.Block{
		Parent: res.Since.State,
		Branch: res.Head.Branch,
		Number: uint64(res.Since.Number),
		Time:   res.Since.Time,
		Engine: min(engine, sqlcontract.MaxEngine),
		Team:   sqlcontract.AllAdmins,
	}
	w.run, err = tree.Rehearse(start)
	if err != nil {
		return res, err
	}
	defer w.run.Close()
	if err := w.begin(); err != nil {
		return res, err
	}
	if err := w.again(); err != nil {
		return res, err
	}
	for _, key := range slices.SortedFunc(maps.Keys(w.groups), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
		res.Answers = append(res.Answers, *w.groups[key])
	}
	if with.Contract != "" {
		if _, _, _, err := w.run.Contract(with.Contract); err != nil {
			return res, err
		}
	}
	state, err := w.run.End()
	if err != nil {
		return res, err
	}
	return res, r.DiffWith(ctx, res.Head, state, func(d ledger.RowDiff) error {
		res.Rows = append(res.Rows, d)
		return nil
	})
}

// whatIf is one run of WhatIf.
type whatIf struct {
	*WhatIfResult
	If
	ctx    context.Context
	r      *ledger.Ledger
	run    *sqlcontract.Rehearsal
	groups map[[2]string]*OtherAnswers

	last       branch.Block       // the last block that ran
	invariants bool               // whether deploys at that block had to keep the INVARIANTs
	price      *sqlcontract.Price // at that block
	directory  dd.State           // at that block
}

// begin deploys the replacement source in the name of the contract's owner, if the contract exists at the start.
func (w *whatIf) begin() error {
	if w.Contract == "" {
		return nil
	}
	if _, err := sqlcontract.Compile(w.Contract, w.Source); err != nil {
		return err // return the full error; a receipt would have only its code
	}
	_, owner, _, err := w.run.Contract(w.Contract)
	if fault.Is(err, fault.NotDeployed) {
		return nil // see deployed
	}
	q := sqlcontract.Request{Ledger: w.r.ID(), Kind: sqlcontract.KindDeploy, Contract: w.Contract, Account: owner, Created: time.UnixMilli(w.Since.Time)}
	if err == nil {
		err = w.r.Engine().Complete(w.Since.State, &q)
	}
	if err != nil {
		return err
	}
	return w.deploy(q)
}

// deployed is called instead of running a deploy of the contract. The first deploy gets the other source, later ones do
// nothing.
func (w *whatIf) deployed(b ranBlock, tx sqlcontract.VerifiedTransaction) error {
	h := tx.Header()
	if _, _, _, err := w.run.Contract(h.Contract); !fault.Is(err, fault.NotDeployed) {
		return err
	}
	return w.deploy(sqlcontract.Request{Ledger: w.r.ID(), Kind: sqlcontract.KindDeploy, Price: h.Price, Contract: h.Contract, Account: h.Account, Owners: h.Owners,
		Args: tx.Arguments(), Created: time.UnixMilli(b.Time)})
}

func (w *whatIf) deploy(q sqlcontract.Request) error {
	others, _ := sqlcontract.SplitModules(q.Args)
	q.Args, q.GasLimit = map[string]any{}, sqlcontract.MaxGas
	maps.Copy(q.Args, others)
	w.Modules.AddTo(q.Args)
	q.Args["source"] = w.Source
	receipt, err := w.run.Deploy(q)
	if err == nil && receipt.Status != sqlcontract.StatusOK {
		err = fault.New(receipt.Code, "To see what the new version changes: aergo deploy FILE --dry-run", "the what-if run stopped, because the version of contract %s that you gave cannot be deployed: %s", q.Contract, sqlcontract.Explain(receipt))
	}
	return err
}

// ranBlock is a block with its transactions, ready to run again.
type ranBlock struct {
	branch.Block
	kind     branch.MergeKind // of a merge; otherwise zero
	txs      []sqlcontract.VerifiedTransaction
	receipts []sqlcontract.Receipt
}

// manyTransactions is how many transactions are read and verified at a time.
const manyTransactions = 2000

// again runs the blocks again.
func (w *whatIf) again() error {
	for number := w.Since.Number + 1; number <= w.Head.Number; {
		blocks, err := w.read(number)
		if err != nil {
			return err
		}
		for _, b := range blocks {
			if err := w.block(b); err != nil {
				return err
			}
		}
		number += branch.Number(len(blocks))
	}
	return w.ctx.Err()
}

// read reads blocks from a number on, until they have many transactions.
func (w *whatIf) read(number branch.Number) (blocks []ranBlock, err error) {
	var raw []sqlcontract.Transaction
	for ; number <= w.Head.Number && len(raw) < manyTransactions && len(blocks) < manyTransactions; number++ {
		id, err := w.r.History().AtNumber(w.Head.ID, number)
		if err != nil {
			return nil, err
		}
		b := ranBlock{}
		if b.Block, err = w.r.History().Read(id); err != nil {
			return nil, err
		}
		if b.Ledger != w.r.ID() {
			return nil, fault.New(fault.NoSuchObject, "Begin at the first block of this ledger.", "block %s belongs to the origin of this ledger (the ledger from which it was forked), so its calls cannot run again here", id.Short())
		}
		if !b.MergeRecord.IsZero() {
			record, err := branch.ReadMergeRecord(w.r.Store(), b.MergeRecord)
			if err != nil {
				return nil, err
			}
			b.kind = record.Kind
		}
		txs, err := w.r.History().Leaves(b.Block, objectstore.KindTransactionList)
		if err != nil {
			return nil, fmt.Errorf("block %s: %w", id.Short(), err)
		}
		receipts, err := w.r.History().Leaves(b.Block, objectstore.KindReceiptList)
		if err != nil {
			return nil, fmt.Errorf("block %s: %w", id.Short(), err)
		}
		for i := range txs {
			tx, err := sqlcontract.FromLeaf(txs[i])
			if err != nil {
				return nil, err
			}
			receipt, err := sqlcontract.DecodeReceipt(receipts[i])
			if err != nil {
				return nil, err
			}
			raw, b.receipts = append(raw, tx), append(b.receipts, receipt)
		}
		blocks = append(blocks, b)
	}
	good, errs := w.r.Verifier().VerifyAll(raw)
	for i, n := range blocks {
		blocks[i].txs, good = good[:len(n.receipts)], good[len(n.receipts):]
	}
	return blocks, errors.Join(errs...)
}

var errAskMayCall = errors.New("the check of each call decides")

// block runs the transactions of a block again.
func (w *whatIf) block(b ranBlock) error {
	if b.Directory != w.last.Directory || b.Branch != w.last.Branch || w.price != nil { // each leader of a council gets its own fees
		part, err := w.r.PartOf(b.Ledger)
		if err != nil {
			return err
		}
		state, err := part.Directory.At(b.Directory)
		if err != nil {
			return err
		}
		w.directory = state
		if w.invariants, err = KeepsInvariants(state, b.Branch); err != nil {
			return err
		}
		if w.price, err = priceIn(w.r.History(), part, state, b.Block); err != nil {
			return err
		}
	}
	w.last = b.Block
	w.run.Next(sqlcontract.Block{
		Branch: signedFor(b.Header), Number: uint64(b.Number), Time: b.Time, Engine: b.Engine,
		Merge: b.kind != 0, Cells: b.kind == branch.Consistent, Again: b.kind == branch.Picked, Invariants: w.invariants, Price: w.price,
		Team:   ledger.TeamOf(w.directory),
		IsOpen: w.directory.IsOpen,
		// The recorded block has passed these checks. It only matters who is a stranger.
		May: func(objectstore.Account, []byte) error { return errAskMayCall },
		MayCall: func(h sqlcontract.Header, _ []byte, _ int64, _ error) (bool, error) {
			return w.directory.IsStranger(h.Account, b.Branch)
		},
	})
	var changes map[int][]sqlcontract.RowChange
	if b.kind == branch.Consistent {
		var err error
		if changes, err = w.r.Changes(b.Block); err != nil {
			return err
		}
	}
	for i, tx := range b.txs {
		if err := w.ctx.Err(); err != nil {
			return err
		}
		was := b.receipts[i]
		if tx.ID() == w.Without || refusedByMerge(was) {
			continue
		}
		if h := tx.Header(); h.Kind == sqlcontract.KindDeploy && h.Contract == w.Contract {
			if err := w.deployed(b, tx); err != nil {
				return err
			}
			continue
		}
		w.Calls++
		now, err := w.run.Run(tx, changes[i])
		if f := fault.Of(err); f != nil && sqlcontract.NotAdmitted(err) && f.ID != evm.CodeMissing {
			now, err = sqlcontract.Receipt{Status: sqlcontract.StatusFailed, Code: f.ID}, nil
			now.Text = f.What
		}
		if err != nil {
			return fmt.Errorf("running transaction %s of block #%d again: %w", tx.ID().Short(), b.Number, err)
		}
		if now.Status != was.Status || now.Code != was.Code || !bytes.Equal(now.SaidHash, was.SaidHash) {
			w.otherwise(b, tx, was, now)
		}
	}
	return nil
}

// refusedByMerge tells whether a merge excluded a transaction for a reason that does not depend on rows.
func refusedByMerge(r sqlcontract.Receipt) bool {
	return r.Status == sqlcontract.StatusExcluded &&
		(r.Code == merge.StrictCode || r.Code == merge.StaysCode || r.Code == sqlcontract.FullCode || sqlcontract.NotAdmitted(fault.New(r.Code, "", "")))
}

// otherwise records that the result of a transaction changes.
func (w *whatIf) otherwise(b ranBlock, tx sqlcontract.VerifiedTransaction, was, now sqlcontract.Receipt) {
	code := func(r sqlcontract.Receipt) string {
		if r.Status == sqlcontract.StatusOK {
			return r.Status.String()
		}
		return r.Code
	}
	key := [2]string{code(was), code(now)}
	g := w.groups[key]
	if g == nil {
		g = &OtherAnswers{Was: key[0], Now: key[1]}
		w.groups[key] = g
	}
	if g.Count++; len(g.First) < mostNamed {
		body := ledger.Body{Raw: tx.Raw(), Id: tx.ID(), Header: tx.Header(), Args: tx.Arguments()}
		g.First = append(g.First, OtherAnswer{CallSummary: ledger.Summary(w.run, body, was), Number: b.Number, Said: was.Said, Now: now})
	}
}
