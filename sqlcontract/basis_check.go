package sqlcontract

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/analysis"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/sourcemerge"
)

// Meanings finds the transactions whose meaning has changed. It caches what it learns about the versions of contracts. The zero value
// is ready for use with one session, by one goroutine.
type Meanings struct {
	causes   map[callForm]string
	diverged map[versionPair]*divergence
}

// callForm is all that the meaning of a call depends on.
type callForm struct {
	state                       objectstore.Hash
	action, arguments, versions string
}

// versionPair identifies a version of a contract in another state, and the number of its version in the session.
type versionPair struct {
	state, code objectstore.Hash
	contract    string
	was, now    int64
}

// divergence is what has happened to a contract on two branches since their last common version.
type divergence struct {
	signed      *Contract // the last version on the other branch; nil if that is unknown
	there, here analysis.History
}

// Changed compares what a transaction does under the versions was with what it would do in the session's block. It names the first
// difference, or returns "" if the transaction depends on nothing that differs. was are versions of the state with the root state;
// for a deploy, those after it; for a revert, those of one of its contracts. If state is zero, they come from a Basis, and must be earlier versions of the block's state.
//
// A changed REQUIRE, CHECK or INVARIANT is no difference: it can refuse a call, but cannot give it another effect.
func (m *Meanings) Changed(s *Session, t VerifiedTransaction, was []ContractVersion, state objectstore.Hash) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(was) == 0 {
		return "", nil
	}
	here, err := s.find(was[0].Name)
	if err != nil || here == nil {
		return "", err
	}
	if t.header.Kind != KindPatch {
		err := s.checkOwner(here, t.header.Owner())
		if _, failsByItself := errors.AsType[*failure](err); failsByItself {
			return "", nil
		}
		if err != nil {
			return "", err
		}
	}
	if here.contract.Plain() != nil { // its changes name their columns and old values
		return "", nil
	}
	if t.header.Kind == KindDeploy {
		return deployChanged(s, t, here, was[0], state)
	}
	now, err := usedVersions(was[0].Name, s.find)
	if err != nil || slices.EqualFunc(was, now, ContractVersion.Same) {
		return "", err
	}
	if m.causes == nil {
		m.causes, m.diverged = map[callForm]string{}, map[versionPair]*divergence{}
	}
	if t.header.Kind == KindPatch || t.header.HasRowChanges() {
		return m.callChanged(s, t, slices.Clone(was[:1]), now, state)
	}
	form := callForm{state: state, action: t.header.Action, arguments: strings.Join(slices.Sorted(maps.Keys(t.args)), " ")}
	for _, v := range slices.Concat(was, now) {
		form.versions += v.Name + " " + strconv.FormatInt(v.Number, 10) + " " + string(v.Code[:])
	}
	cause, known := m.causes[form]
	if known {
		return cause, nil
	}
	if cause, err = m.callChanged(s, t, slices.Clone(was), now, state); err == nil {
		m.causes[form] = cause
	}
	return cause, err
}

func (m *Meanings) callChanged(s *Session, t VerifiedTransaction, was, now []ContractVersion, state objectstore.Hash) (string, error) {
	histories := make([]*divergence, len(was))
	for i, v := range was {
		present, _, err := currentIn(s.get, v.Name)
		if err != nil {
			return "", err
		}
		pair := versionPair{state, v.Code, v.Name, v.Number, present.version}
		if m.diverged[pair] == nil {
			if m.diverged[pair], err = divergenceOf(s, v, state); err != nil {
				return "", err
			}
		}
		histories[i] = m.diverged[pair]
		if was[i].contract = histories[i].signed; was[i].contract == nil {
			return fmt.Sprintf("it was made for a version of contract %s that this branch does not have", v.Name), nil
		}
	}
	if t.header.HasRowChanges() { // they name their columns, but a MIGRATION may have given those another meaning
		cause, _ := histories[0].rewritten(analysis.TextIn(was[0].contract, tablesWritten(was[0].contract, t)).Touched)
		return cause, nil
	}
	call, signedFor := analysis.Call{Contract: was[0].Name, Action: t.header.Action, Args: t.args}, compiledVersions(was)
	before, after := analysis.DependenciesOf(call, signedFor, signedFor), analysis.DependenciesOf(call, compiledVersions(now), signedFor)
	if t.header.Kind == KindPatch {
		if err := addPatch(before, t, signedFor[0]); err != nil {
			return "", err
		}
	}
	column := before.ColumnDifference(after)
	for _, h := range histories {
		switch cause, dropped := h.rewritten(before.Touched); {
		case cause != "" && column == "":
			return cause, nil
		case cause != "" && !dropped:
			return cause + ", and " + column, nil
		}
	}
	if column != "" {
		return column, nil
	}
	return before.Difference(after), nil
}

// addPatch adds the columns that a revert sets in a contract to its dependencies.
func addPatch(d *analysis.Dependencies, t VerifiedTransaction, c *Contract) error {
	rows, err := PatchOf(t.args)
	columns := map[string]map[string]bool{} // by table
	for _, r := range rows {
		contract, table, _, err := RowKey(r.Key)
		if err != nil {
			return err
		}
		if contract == c.Name && columns[table] == nil {
			columns[table] = map[string]bool{}
		}
		for _, cell := range r.Cells {
			if contract == c.Name {
				columns[table][cell.Column] = true
			}
		}
	}
	for _, t := range c.Tables {
		if named, ok := columns[t.StoredAs()]; ok {
			d.AddColumns(c, t, append(slices.Collect(maps.Keys(named)), t.KeyNames()...))
		}
	}
	return err
}

// deployChanged is Meanings.Changed for a deploy. The merge of its source finds all changes that the two versions show. This
// function adds the values that only one branch has rewritten.
func deployChanged(s *Session, t VerifiedTransaction, here *deployed, after ContractVersion, state objectstore.Hash) (string, error) {
	source, _ := t.args["source"].(string)
	r := &run{s: s, header: &t.header, block: s.block, meter: newMeter(t.header.GasLimit)}
	merged, err := sourceMerge{r, here}.do(source)
	if _, fails := errors.AsType[*failure](err); fails {
		return "", nil
	} else if merged == nil || err != nil {
		return "", err
	}
	h, err := divergenceOf(s, after, state)
	if err != nil {
		return "", err
	}
	h.here.Add(here.contract, merged.contract, int(here.version), deployOf(t.header.Account, t.header.Created))
	for _, e := range append(merged.Theirs, sourcemerge.Edit{SQL: merged.Migration}) {
		if cause, _ := h.rewritten(analysis.TextIn(merged.signed, e.SQL).Touched); cause != "" {
			return cause, nil
		}
	}
	return "", nil
}

// rewritten describes a rewrite of only one branch that a transaction has touched, or returns "".
func (h *divergence) rewritten(touched func([]analysis.Rewrite) (analysis.Rewrite, bool)) (cause string, dropped bool) {
	if r, ok := touched(h.here.Without(&h.there)); ok && r.Drop {
		return fmt.Sprintf("it was made before %s was dropped and created again", r.What), true
	} else if ok {
		return fmt.Sprintf("it was made before MIGRATION FROM %d changed %s", r.From, r.What), false
	}
	if r, ok := touched(h.there.Without(&h.here)); ok && r.Drop {
		return fmt.Sprintf("it was made after %s was dropped and created again, and that has not happened here", r.What), true
	} else if ok {
		return fmt.Sprintf("it was made after MIGRATION FROM %d changed %s, and that MIGRATION has not run here", r.From, r.What), false
	}
	return "", false
}

// divergenceOf compares the versions of a contract up to v in a state with those in the session. See Meanings.Changed for state.
func divergenceOf(s *Session, v ContractVersion, state objectstore.Hash) (*divergence, error) {
	e, from := s.tree.engine, get(s.get)
	if !state.IsZero() {
		from = prolly.Load(e.nodes, state).Get
	}
	was, err := historyOf(from, v)
	if err != nil || len(was) == 0 {
		return &divergence{}, err
	}
	now, err := versionsIn(s.get, v.Name)
	if err != nil {
		return nil, err
	}
	common := 0
	for common < min(len(was), len(now)) && was[common].code == now[common].code {
		common++
	}
	read := func(list []version, into *analysis.History) (last *Contract, err error) {
		last = &Contract{}
		for i := max(common-1, 0); i < len(list); i++ {
			c, err := e.contract(v.Name, list[i].source, false)
			if err != nil {
				return nil, err
			}
			if i >= common {
				into.Add(last, c, i, deployOf(list[i].author, list[i].created))
			}
			last = c
		}
		return last, nil
	}
	h := &divergence{}
	if h.signed, err = read(was, &h.there); err == nil {
		_, err = read(now, &h.here)
	}
	return h, err
}

// deployOf identifies a deploy on all branches on which it has run.
func deployOf(author objectstore.Account, created int64) string {
	return fmt.Sprint(author, " ", created)
}

// historyOf gives the versions of a contract up to v, oldest first, or none if the state does not have v. If the numbers differ,
// because branches deployed in another order, the first version with the same source counts.
func historyOf(from get, v ContractVersion) ([]version, error) {
	all, err := versionsIn(from, v.Name)
	if v.Number > 0 && v.Number <= int64(len(all)) && all[v.Number-1].code == v.Code {
		return all[:v.Number], err
	}
	return all[:1+slices.IndexFunc(all, func(x version) bool { return x.code == v.Code })], err
}

// MergesSchemas tells whether the block is a merge block of engine 2 or later. Such a block merges the sources of deploys, matches
// columns by their storage names, and can exclude a transaction whose meaning has changed.
func (s *Session) MergesSchemas() bool { return s.block.Engine >= 2 && s.block.Merge }

// ExcludeChanged records a transaction as excluded with CodeMeaningChanged and a result of Meanings.Changed. It returns the errors
// of Run if the block does not admit the transaction.
func (s *Session) ExcludeChanged(tx VerifiedTransaction, cause string) (Receipt, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.usable(); err != nil {
		return Receipt{}, err
	}
	if !s.MergesSchemas() {
		return Receipt{}, fmt.Errorf("excluding transaction %s: this block cannot have the verdict %s", tx.id.Short(), CodeMeaningChanged)
	}
	receipt := Receipt{Transaction: tx.id, Status: StatusExcluded, Code: CodeMeaningChanged}
	err := s.admit(tx)
	if NotAdmitted(err) {
		return Receipt{}, err
	}
	if err == nil {
		err = receipt.setOutput(Output{Text: cause}, tx.raw.Blind)
	}
	if err == nil {
		var done recorded
		var fits bool
		if done, fits, err = s.count(tx, receipt, nil); err == nil && !fits {
			return Receipt{}, ErrFull
		}
		err = errors.Join(err, s.record(done))
	}
	if err != nil {
		s.broken = fmt.Errorf("excluding transaction %s: %w", tx.id.Short(), err)
	}
	return receipt, s.broken
}

// tablesWritten returns queries of all columns of the tables in which a transaction has row changes.
func tablesWritten(c *Contract, tx VerifiedTransaction) (sql string) {
	data, _ := tx.args[RowsArg].([]byte)
	tables, _, _ := rowset.Outline(data) // if they are malformed, the transaction fails
	for _, signed := range tables {
		if t := c.TableStoredAs(signed.Name); t != nil {
			sql += "SELECT " + aergosql.Names(t.Names(slices.Concat(t.Key, t.Values))...) + " FROM " + aergosql.Name(t.Name) + ";"
		}
	}
	return sql
}
