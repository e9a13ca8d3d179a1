package sqlcontract

import (
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/deployplan"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// MergeRuleIn reads the merge rule of a column ("" for the whole table) from the system contract
// aergo_merge. get reads the state. ok is false if there is no rule.
func MergeRuleIn(get func(key []byte) (value []byte, ok bool, err error), contract, table, column string) (rule MergeRule, ok bool, err error) {
	key, err := ruleKey(contract, table, column)
	if err != nil {
		return rule, false, err
	}
	value, ok, err := get(key)
	if err != nil || !ok {
		return rule, false, err
	}
	rule, err = decodeRule(table, column, value)
	return rule, err == nil, err
}

// decodeRule reads a row of aergo_merge.rule.
func decodeRule(table, column string, value []byte) (MergeRule, error) {
	cells, err := wire.DecodeRow(value)
	if err == nil && len(cells) == 4 {
		kind, ok1 := cells[0].(string)
		fromZero, ok2 := cells[1].(int64)
		action, ok3 := cells[2].(string)
		roles, ok4 := cells[3].(string)
		if ok1 && ok2 && ok3 && ok4 {
			rule := MergeRule{Table: table, By: kind, FromZero: fromZero != 0, Action: action}
			if column != "" {
				rule.Columns = []string{column}
			}
			if roles != "" {
				rule.Roles = strings.Split(roles, ",")
			}
			return rule, nil
		}
	}
	return MergeRule{}, fmt.Errorf("reading a row of aergo_merge.rule: its cells are not (kind, from_zero, action, roles): %w", err)
}

// Settle runs the action of a USING ACTION rule on the rows of the session and gives its result. ok is
// false if the action fails or its result is not a valid cell.
func (s *Session) Settle(contract, action string, base, ours, theirs any) (v any, ok bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.usable(); err != nil {
		return nil, false, err
	}
	d, err := s.find(contract)
	if err != nil || d == nil {
		return nil, false, errors.Join(err, ir.NoContractError(contract))
	}
	a := d.contract.Action(action)
	if a == nil || len(a.Params) != 3 || !a.ReadOnly {
		return nil, false, nil // a deploy of the source has removed or changed the action
	}
	db, err := s.touch(contract)
	if err != nil {
		return nil, false, err
	}
	r := &run{activation: activation{place: place{d, db}, vars: map[string]any{}}, s: s, tree: s.tree, block: s.block, ledger: s.tree.ledger, meter: s.block.newMeter(DefaultGas)}
	r.meter.tier = sqlfunc.Tiers - 1 // values may have any length from the start
	for i, v := range []any{base, ours, theirs} {
		r.vars[a.Params[i].Name] = v
	}
	var f *failure
	err = r.action(a)
	if f := r.meter.undecided(err); f != nil {
		err = s.block.undecidedError("the merge rule "+contract+"."+action, f, DefaultGas)
	}
	switch {
	case errors.As(err, &f):
		return nil, false, nil
	case err != nil:
		s.broken = fmt.Errorf("settling a cell with %s.%s: %w", contract, action, err)
		return nil, false, s.broken
	case len(r.output.Rows) != 1 || len(r.output.Rows[0]) != 1:
		return nil, false, nil
	}
	return r.output.Rows[0][0], true, nil
}

// HoldsRole tells whether an account was granted one of the roles of a contract.
func HoldsRole(get func(key []byte) (value []byte, ok bool, err error), contract string, roles []string, account objectstore.Account) (bool, error) {
	for _, role := range roles {
		key, err := roleKey(contract, role, account)
		if err != nil {
			return false, err
		}
		if _, ok, err := get(key); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

// Migrated tells whether a contract ran a MIGRATION block between two states, so that its rows may
// have another meaning. If a table is named, it tells instead whether a version has written this
// table or dropped it. before and after read the two states; after must descend from before.
func (e *Engine) Migrated(before, after func(key []byte) (value []byte, ok bool, err error), name, table string) (bool, error) {
	from, _, err := currentIn(before, name)
	if err != nil {
		return false, err
	}
	to, _, err := currentIn(after, name)
	if err != nil {
		return false, err
	}
	var old *Contract
	for number := from.version; from.version > 0 && number <= to.version; number++ {
		v, err := findVersion(after, name, number)
		if err != nil {
			return false, err
		}
		if v == nil {
			return false, fmt.Errorf("reading contract %s: the state has no version %d", name, number)
		}
		c, err := e.contract(name, v.source, false)
		if err != nil {
			return false, err
		}
		if old != nil {
			plan, err := deployplan.Compare(old, c, int(number-1))
			if err != nil {
				return false, err
			}
			if rewrites(plan, old, c, table) {
				return true, nil
			}
		}
		old = c
	}
	return false, nil
}

// rewrites tells whether a deploy writes or drops the table with a storage name. For the name "", it tells whether the deploy runs a
// MIGRATION block.
func rewrites(plan Plan, old, next *Contract, table string) bool {
	if t := old.TableStoredAs(table); t != nil && deployplan.ReplacesRows(plan, t.Name) {
		return true
	}
	t, m := next.TableStoredAs(table), plan.Migration
	return m != nil && (table == "" || t != nil && ir.AccessOf(m).Writes[t.Name])
}

// MigratedApart is Migrated for two states that may have deployed their versions in different orders. It looks at the deploys that only
// one of them has.
func (e *Engine) MigratedApart(a, b func(key []byte) (value []byte, ok bool, err error), name, table string) (bool, error) {
	first, err1 := versionsIn(a, name)
	second, err2 := versionsIn(b, name)
	if err := errors.Join(err1, err2); err != nil {
		return false, err
	}
	for _, pair := range [][2][]version{{first, second}, {second, first}} {
		shared := slicesx.Set(slicesx.Map(pair[1], func(v version) string { return deployOf(v.author, v.created) }))
		for from := 1; from < len(pair[0]); from++ {
			v := pair[0][from]
			if shared[deployOf(v.author, v.created)] {
				continue
			}
			old, err1 := e.contract(name, pair[0][from-1].source, false)
			next, err2 := e.contract(name, v.source, false)
			if err := errors.Join(err1, err2); err != nil {
				return false, err
			}
			if plan, err := deployplan.Compare(old, next, from); err != nil || rewrites(plan, old, next, table) {
				return err == nil, err
			}
		}
	}
	return false, nil
}

// currentIn reads the version of an active contract. Version 0 means that there is none.
func currentIn(from get, name string) (cur current, ok bool, err error) {
	key, err := currentKey(name)
	if err != nil {
		return cur, false, err
	}
	value, ok, err := from(key)
	if err != nil || !ok {
		return cur, false, err
	}
	cur, err = decodeCurrent(value)
	return cur, true, err
}

// ruleRows gives the rows of aergo_merge.rule for a rule, by key.
func ruleRows(r MergeRule, contract string) ([]entry, error) {
	columns := r.Columns
	if len(columns) == 0 {
		columns = []string{""}
	}
	var fromZero int64
	if r.FromZero {
		fromZero = 1
	}
	var rows []entry
	for _, column := range columns {
		key, err := ruleKey(contract, r.Table, column)
		if err != nil {
			return nil, err
		}
		value, err := wire.AppendRow(nil, []any{r.By, fromZero, r.Action, strings.Join(r.Roles, ",")})
		if err != nil {
			return nil, err
		}
		rows = append(rows, entry{key, value})
	}
	return rows, nil
}

func ruleKey(contract, table, column string) ([]byte, error) {
	return wire.AppendKey(statetable.TablePrefix(systemMerge, "rule"), contract, table, column)
}
