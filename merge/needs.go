package merge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A clone copies a column with one statement, and clears it with the next. Both wait for the producer. If the first fails there, the second
// must not run. A plan finds such dependences (package judge), but a waiting transaction can also fail after the plan of its push. So each
// new edit names in its header the waiting transactions on which it depends, which are called its needs. This file computes them, starting
// at Guard.Prepare.

// Prepare records in a new call or deploy what it relies on, because it will wait behind the transactions of a session. A call gets its
// basis, and an edit gets its needs. earlier is the number of transactions at the start of the session that can be needs, and must not
// decrease from one call to the next. q must have been completed by Engine.Complete.
func (g *Guard) Prepare(s *sqlcontract.Session, q *sqlcontract.Request, earlier int) (err error) {
	try := trialOf(s, *q)
	if q.Kind == sqlcontract.KindCall {
		basis, err := g.basisFor(s, *q, try)
		if err != nil {
			return err
		}
		q.Basis = &basis
	}

	const withRowChanges = 2 // the version of a header from which it can have them
	h := sqlcontract.Header{Version: withRowChanges, Kind: q.Kind, Account: q.Account, Contract: q.Contract, Action: q.Action, GasLimit: q.GasLimit, Price: q.Price}
	if earlier == 0 && g.backlog == nil || !verdict.MayBeEdit(h) {
		return nil
	}
	if err := g.readWaiting(s, q.Account, earlier); err != nil {
		return err
	}

	contract, err := tablerow.ContractIn(s, q.Contract)
	if err != nil {
		return err
	}

	needed := stepSet{}
	switch {
	case contract != nil && contract.Plain() != nil: // an application may have used any row of its file
		needed.add(g.waiting.lastSteps[q.Contract])
	case q.Kind == sqlcontract.KindDeploy:
		g.waiting.addNeedsOfDeploy(needed, q.Contract)
	default:
		if err := g.addNeedsOfCall(needed, s, g.waiting.texts.StepOf(h), *q, try); err != nil {
			return err
		}
	}
	q.Needs = needed.newest(sqlcontract.MaxNeeds)
	return nil
}

// readWaiting brings g.waiting up to the transactions of the backlog, or else up to the first so many of the session.
func (g *Guard) readWaiting(s *sqlcontract.Session, account objectstore.Account, earlier int) (err error) {
	if g.backlog != nil {
		g.waiting, err = g.backlog.workOf(s, account)
		return err
	}
	if g.waiting == nil || g.waiting.account != account {
		g.waiting = newWaitingWork(account)
	}
	return g.waiting.readUpTo(s, earlier)
}

type stepSet map[*incoming.Step]bool

// add adds steps, of which some may be nil.
func (set stepSet) add(steps ...*incoming.Step) {
	for _, step := range steps {
		if step != nil {
			set[step] = true
		}
	}
}

// newest returns at most so many steps as needs, in their order.
func (set stepSet) newest(most int) (needs []sqlcontract.Once) {
	steps := slices.SortedFunc(maps.Keys(set), func(a, b *incoming.Step) int { return a.Index - b.Index })
	for _, step := range steps[max(0, len(steps)-most):] {
		needs = append(needs, step.Header.Once())
	}
	return needs
}

// waitingWork is what the transactions of one account in a session have done.
type waitingWork struct {
	account objectstore.Account
	read    int                // transactions of the session
	missed  incoming.Footprint // as if all of them were missing

	lastSteps map[string]*incoming.Step // by contract

	cellWriters   map[editedCell][]*incoming.Step // since the last edit whose value does not depend on the ones before it, or that needs them
	columnWriters map[incoming.ColumnName][]*incoming.Step
	copiers       map[incoming.Reader][]*incoming.Step // the readers that copy the same values, under the first of them
	firstCopier   map[copied]incoming.Reader
	texts         incoming.Texts
}

// editedCell has the state key of a row, and a column.
type editedCell struct {
	key    string
	column incoming.ColumnName
}

// copied says from where a reader takes its values.
type copied struct {
	contract, table string
	text            *sqltype.Usage
}

func newWaitingWork(account objectstore.Account) *waitingWork {
	return &waitingWork{
		account: account, missed: incoming.NewFootprint(), texts: incoming.Texts{},
		lastSteps: map[string]*incoming.Step{}, cellWriters: map[editedCell][]*incoming.Step{}, columnWriters: map[incoming.ColumnName][]*incoming.Step{},
		copiers: map[incoming.Reader][]*incoming.Step{}, firstCopier: map[copied]incoming.Reader{},
	}
}

// readUpTo adds the transactions of a session before a position.
func (w *waitingWork) readUpTo(s *sqlcontract.Session, end int) error {
	for w.read < end {
		h, err := sqlcontract.DecodeHeader(s.Transaction(w.read).Data)
		if err != nil {
			return err
		}
		if err := w.readNext(s, ranTransaction{h, s.Changes(w.read)}); err != nil {
			return err
		}
	}
	return nil
}

// readNext adds the next transaction. s has its contracts.
func (w *waitingWork) readNext(s *sqlcontract.Session, t ranTransaction) error {
	index := w.read
	w.read++
	if t.header.Account != w.account {
		return nil
	}

	step := w.texts.StepOf(t.header)
	step.Index, w.lastSteps[t.header.Contract] = index, step
	if t.header.Kind == sqlcontract.KindDeploy { // the basis of a call names the versions that it needs
		return nil
	}
	return eachEditedRow(s, t.changes, func(c tablerow.Change) { w.add(step, c) })
}

func (w *waitingWork) add(step *incoming.Step, c tablerow.Change) {
	w.missed.Add(step, c)
	if step.Class == incoming.AdHoc && step.SQL().CopiesValues() {
		w.addCopier(incoming.Reader{By: step, Text: step.SQL()})
	}
	if step.Class == incoming.SignedRows && c.Old != nil {
		w.addCopier(incoming.Reader{By: step, Table: aergosql.Fold(c.Table.Name)})
	}

	for i := range c.Table.Values {
		if !c.Sets(i) {
			continue
		}
		column := incoming.ColumnNameOf(c, i)
		w.columnWriters[column] = appendOnce(w.columnWriters[column], step)
		if c.Old == nil { // missed.Inserted has it
			continue
		}

		cell := editedCell{string(c.Key), column}
		supersedes := step.Class == incoming.AdHoc && (step.SQL().Assigns(column.Column) || step.SQL().DerivesFrom(column.Column))
		if supersedes {
			delete(w.cellWriters, cell)
		}
		w.cellWriters[cell] = append(w.cellWriters[cell], step)
	}
}

func (w *waitingWork) addCopier(r incoming.Reader) {
	from := copied{r.By.Contract(), r.Table, r.Text}
	first, isKnown := w.firstCopier[from]
	if !isKnown {
		first, w.firstCopier[from] = r, r
	}
	w.copiers[first] = appendOnce(w.copiers[first], r.By)
}

// appendOnce appends a step unless it is the last one already.
func appendOnce(steps []*incoming.Step, step *incoming.Step) []*incoming.Step {
	if len(steps) > 0 && steps[len(steps)-1] == step {
		return steps
	}
	return append(steps, step)
}

// addNeedsOfCall adds the waiting steps on which the step of a new call depends.
func (g *Guard) addNeedsOfCall(needed stepSet, s *sqlcontract.Session, step *incoming.Step, q sqlcontract.Request, try trial) error {
	w := g.waiting
	written, err := try()
	if err != nil {
		return err
	}

	referred, err := g.refs.Of(q.Basis.Versions, step.Header, q.Args, written)
	if err != nil {
		return err
	}
	for key, isOfOthers := range referred {
		if isOfOthers {
			needed.add(w.missed.Inserted[key])
		}
	}

	destroyed := map[incoming.Drop]bool{}
	err = eachEditedRow(s, written, func(c tablerow.Change) {
		needed.add(w.missed.InsertOfKeyIn(c))
		for _, d := range w.missed.DestroyedBy(c, nil) {
			destroyed[d] = true
		}
		if step.Class == incoming.AdHoc && c.Old != nil {
			w.addWritersOfRow(needed, c, step)
		}
	})
	if err != nil {
		return err
	}

	for d := range destroyed {
		w.addCopiersOf(needed, d)
	}
	if step.Class == incoming.AdHoc && step.SQL().HasSource && len(written) > 0 {
		w.addWritersOfSource(needed, step.Contract(), step.SQL())
	}
	return nil
}

// addWritersOfRow adds the steps that have written the cells of a changed row from which statements or their client may compute.
func (w *waitingWork) addWritersOfRow(needed stepSet, c tablerow.Change, step *incoming.Step) {
	for i := range c.Table.Values {
		if column := incoming.ColumnNameOf(c, i); step.SQL().Queries || step.SQL().DerivesFrom(column.Column) {
			needed.add(w.cellWriters[editedCell{string(c.Key), column}]...)
		}
	}
}

// addWritersOfSource adds the steps that have written, in any row, the columns from which statements compute.
func (w *waitingWork) addWritersOfSource(needed stepSet, contract string, text *sqltype.Usage) {
	for name, steps := range w.columnWriters {
		if name.Contract == contract && text.Mentions(name.Table) && text.DerivesFrom(name.Column) {
			needed.add(steps...)
		}
	}
}

// addCopiersOf adds the steps that have copied what a drop removes.
func (w *waitingWork) addCopiersOf(needed stepSet, d incoming.Drop) {
	for first, steps := range w.copiers {
		if first.Copies(d) {
			needed.add(steps...)
		}
	}
}

// addNeedsOfDeploy adds the statements that have copied values of a contract, because its next version may drop them.
func (w *waitingWork) addNeedsOfDeploy(needed stepSet, contract string) {
	for first, steps := range w.copiers {
		if first.Text != nil && first.By.Contract() == contract {
			needed.add(steps...)
		}
	}
}

// eachEditedRow calls fn with the changes of data among some changes in a session. It leaves out those of plain databases, which merge by their
// rows, and those whose values a later deploy or an erasure has made unreadable. An insertion counts even then, but without its values.
func eachEditedRow(s *sqlcontract.Session, changes []sqlcontract.RowChange, fn func(tablerow.Change)) error {
	for _, change := range changes {
		if !tablerow.IsData(change.Key) {
			continue
		}
		name, stored, _, err := sqlcontract.RowKey(change.Key)
		if err != nil {
			return err
		}
		contract, err := tablerow.ContractIn(s, name)
		if err != nil {
			return err
		}
		if contract == nil || contract.Plain() != nil || contract.TableStoredAs(stored) == nil {
			continue
		}

		c, err := tablerow.ReadChange(contract.TableStoredAs(stored), change)
		if tablerow.IgnoreUnreadable(err) != nil {
			return err
		}
		if err == nil || len(change.Old) == 0 {
			fn(c)
		}
	}
	return nil
}

// NeedsOf returns the transactions that some others name as their needs.
func NeedsOf(list []sqlcontract.Transaction) (all []sqlcontract.Once, err error) {
	return incoming.NeedsOf(list)
}
