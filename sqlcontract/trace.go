package sqlcontract

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/probe"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

// Observer is called while a transaction runs, once for each execution of a statement, when it
// ends. So the inner statements of an IF, FOR or CALL come before the outer one. The last Step has
// no Statement and is about the transaction itself.
//
// An observer does not change the result: gas, receipts and rows are the same without it. It runs
// inside the session, which it must not use.
type Observer func(Step)

// discard tells an observer, which may be nil, that the steps of a transaction so far do not count.
func (o Observer) discard(tx VerifiedTransaction) {
	if o != nil {
		o(Step{Transaction: sign.FirstID(tx.header.By, tx.id), Again: true, Discarded: true})
	}
}

// Step is one execution of a statement of an action.
type Step struct {
	Transaction objectstore.Hash // zero in a call without a transaction

	Contract  *Contract // nil if there is none, as at the end of a deploy
	Action    *Action
	Statement *Statement // nil: costs and checks of the transaction outside its statements
	Depth     int        // 0 in the called action, 1 in an action that it calls, …

	// Gas is what this execution itself used, in 1/64 units, with triggers and cascades but without
	// inner statements. The sum over all steps is the gas of the transaction; its receipt has the
	// sum rounded up to whole units, and at most the limit. On engine 2 the gas before a Step
	// with Again does not count.
	Gas     uint64
	Work    uint64 // on engine 2: what counted towards the limit besides Gas, in 1/64 units
	Rows    int    // number of rows that its SQL gave: returned, looped over, values of expressions
	Changes int    // number of changes of rows, also by triggers and cascades
	Truth   Truth  // result of the condition of a REQUIRE or an IF

	// Again is set in a Step without a Statement: a value was too long for the tier of this run.
	// The transaction was undone and runs again from its beginning.
	Again bool
	// Discarded is set with Again if the reason is that the transaction is a LongCall. Its earlier steps count for nothing.
	Discarded bool

	// Code and Text say why the step failed, as in a receipt. Code is empty if the step succeeded.
	// If an inner statement fails, the statements around it and the last Step fail, too. The first
	// Step with a Code is the cause.
	Code, Text string

	run *run // set while the observer is being called
}

// Truth is the result of a condition.
type Truth int8

// The value of a condition that was not evaluated is unknown.
const (
	Unknown Truth = iota
	True
	False
)

// Observe sets the observer for the following transactions; nil removes it.
func (s *Session) Observe(o Observer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.observer = o
}

// trace calls the observer for one transaction. A nil trace does nothing.
type trace struct {
	tell  Observer
	under []frame // running statements, the outermost first
	spent usage   // of all ended top-level statements

	broken broken // the violated INVARIANT
}

// broken describes a violated INVARIANT.
type broken struct {
	v          *Invariant
	l          *statetable.Layout // FOR EACH: layout of the row's table
	key        []byte             // FOR EACH: key of the row; TOTAL: BY key
	have, want any                // TOTAL: actual value and operand

	row []any // stored row that violates the new version of its contract
}

func (t *trace) brokenRow(v *Invariant, l *statetable.Layout, key []byte) {
	if t != nil {
		t.broken = broken{v: v, l: l, key: key}
	}
}

func (t *trace) brokenTotal(v *Invariant, by string, have, want any) {
	if t != nil {
		t.broken = broken{v: v, key: []byte(by), have: have, want: want}
	}
}

func (t *trace) brokenStored(l *statetable.Layout, row []any) {
	if t != nil {
		t.broken = broken{l: l, row: row}
	}
}

// frame is a running statement.
type frame struct {
	Step
	before, inner usage // at its beginning; of inner statements
	changes       int   // number of changes at its beginning
	innerRows     int   // number of changes by inner statements
}

func newTrace(o Observer) *trace {
	if o == nil {
		return nil
	}
	return &trace{tell: o}
}

// changes gives the number of row changes that the transaction has made, also undone ones.
func (r *run) changes() int {
	if r.s == nil {
		return 0
	}
	return r.s.capture.count
}

func (t *trace) begin(r *run, a *Action, st *Statement) {
	if t == nil {
		return
	}
	f := frame{before: r.meter.usage(), changes: r.changes()}
	f.Contract, f.Action, f.Statement = r.contract.contract, a, st
	f.Depth = len(r.outer)
	t.under = append(t.under, f)
}

// row counts a row that the innermost statement's SQL gave.
func (t *trace) row() {
	if t != nil && len(t.under) > 0 {
		t.under[len(t.under)-1].Rows++
	}
}

func (t *trace) truth(yes bool) {
	if t == nil || len(t.under) == 0 {
		return
	}
	truth := False
	if yes {
		truth = True
	}
	t.under[len(t.under)-1].Truth = truth
}

// end reports the end of the innermost running statement. It does not report errors of this machine.
func (t *trace) end(r *run, err error) {
	if t == nil {
		return
	}
	n := len(t.under) - 1
	f := t.under[n]
	t.under = t.under[:n]
	used, changes := r.meter.usage().minus(f.before), r.changes()-f.changes
	own := used.minus(f.inner)
	f.Gas, f.Work, f.Changes = own.gas, own.work, changes-f.innerRows
	if n > 0 {
		t.under[n-1].inner.add(used)
		t.under[n-1].innerRows += changes
	} else {
		t.spent.add(used)
	}
	t.report(r, f.Step, err)
}

// close reports the end of the transaction.
func (t *trace) close(r *run, err error) {
	if t == nil {
		return
	}
	m := &r.meter
	used, again := m.usage(), err == txfail.TooLong && !m.last()
	if !m.hashesWork() && !again {
		used.gas = max(used.gas, m.least*gasUnit)
	}
	rest := used.minus(t.spent)
	s := Step{Gas: rest.gas, Work: rest.work, Again: again}
	if t.spent = used; again && !m.hashesWork() {
		t.spent = usage{work: m.used}
	}
	if r.contract != nil {
		s.Contract = r.contract.contract
	}
	t.report(r, s, err)
}

func (t *trace) report(r *run, s Step, err error) {
	if r.s != nil && r.s.long.yielded {
		return
	}
	if f, ok := errors.AsType[*failure](err); ok {
		if f != txfail.TooLong || r.meter.last() {
			s.Code, s.Text = f.Code, f.Text
		}
	} else if err != nil {
		return
	}
	s.Transaction, s.run = r.txid, r
	t.tell(s)
}

// Report sums up the steps of one transaction and explains its failure, as `aergo show` prints it.
// Its method Observe is an Observer. Use a new zero Report for each transaction.
type Report struct {
	Lines    []Line // grouped by action, the called action first, in source order
	Rest     uint64 // gas outside the statements, in 1/64 units: signature, arguments, invariants
	RestWork uint64 // see Step.Work

	// Refusal explains the failure with the state at that moment; nil after success.
	Refusal *Refusal

	known map[*Statement]int // statement -> index in Lines
}

// Line sums up all executions of one statement.
type Line struct {
	Contract string
	Action   string
	Depth    int // 0 in the called action
	Line     int // line in the contract's source, from 1
	Text     string

	Runs    int
	Rows    int // rows that its SQL gave
	Changes int // row changes, also by triggers and cascades
	True    int // number of times that the condition of a REQUIRE or IF was true
	False   int
	Gas     uint64 // in 1/64 units
	Work    uint64 // see Step.Work
	Failed  bool   // the transaction failed here

	offset int
}

// Observe adds a step.
func (r *Report) Observe(s Step) {
	if s.Discarded {
		*r = Report{}
		return
	}
	first := s.Code != "" && r.Refusal == nil
	if first {
		f := s.Refusal()
		r.Refusal = &f
	}
	if s.Statement == nil {
		r.Rest, r.RestWork = r.Rest+s.Gas, r.RestWork+s.Work
		if s.Again && s.run != nil && !s.run.meter.hashesWork() {
			r.abandon()
		}
		if s.Again {
			return // the lines already have the statements of this run, and the next run adds them again
		}
		if r.Refusal != nil && r.Refusal.Code == fault.OutOfGas {
			r.Refusal.outOfGas(r)
		}
		r.sort()
		return
	}
	i, ok := r.known[s.Statement]
	if !ok {
		i = len(r.Lines)
		if r.known == nil {
			r.known = map[*Statement]int{}
		}
		r.known[s.Statement] = i
		r.Lines = append(r.Lines, Line{Contract: s.Contract.Name, Action: s.Action.Name, Depth: s.Depth,
			Line: s.Statement.Line, Text: probe.StatementText(s.Statement, s.Contract.Source), offset: s.Statement.Offset})
	}
	l := &r.Lines[i]
	l.Runs++
	l.Rows += s.Rows
	l.Changes += s.Changes
	l.Gas += s.Gas
	l.Work += s.Work
	l.Failed = l.Failed || first
	switch s.Truth {
	case True:
		l.True++
	case False:
		l.False++
	}
}

// abandon counts all gas so far as work, since engine 2 hashes only the gas of the last run.
func (r *Report) abandon() {
	r.Rest, r.RestWork = 0, r.RestWork+r.Rest
	for i := range r.Lines {
		l := &r.Lines[i]
		l.Gas, l.Work = 0, l.Work+l.Gas
	}
}

// sort sorts the lines for reading. Afterwards known is invalid.
func (r *Report) sort() {
	r.known = nil
	slices.SortStableFunc(r.Lines, func(a, b Line) int {
		return cmp.Or(cmp.Compare(a.Depth, b.Depth), strings.Compare(a.Contract, b.Contract),
			strings.Compare(a.Action, b.Action), cmp.Compare(a.offset, b.offset))
	})
}
