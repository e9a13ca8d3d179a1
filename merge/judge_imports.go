package merge

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An import numbers the rows of a table without a key, and each branch has numbers of its own. So if both sides import one file, no key
// collides, and the merge has each row twice. This file finds such rows by their values. An import also replaces an edited line of such a
// table by a new row, so if both sides edit one line, the merge has both versions.

// A numberedTable is a table without a key, together with the last state of the target that the author of a step has seen.
type numberedTable struct {
	contract, table string
	seen            objectstore.Hash
}

// rowCounts counts rows by the digest of their values.
type rowCounts map[[sha256.Size]byte]int

// judgeDoubles finds the new rows of an import that equal rows which the target has got meanwhile. here has the changes of the step.
func (j *judge) judgeDoubles(s *sqlcontract.Session, e *step, here []sqlcontract.RowChange) error {
	var unseen rowCounts
	for _, change := range here {
		if len(change.Old) > 0 {
			continue
		}
		table, _, cells, err := decodeChange(s, change)
		if err != nil {
			return ignoreUnreadable(err)
		}
		if table == nil || !isNumbered(table) { // the call of an import writes one table
			return nil
		}
		if unseen == nil {
			e.unit.numberedTables = append(e.unit.numberedTables, e.table)
			if unseen, err = j.unseenInserts(e.Block, e.contract(), table); err != nil {
				return err
			}
		}
		if len(unseen) == 0 {
			e.unit.addsBeside(e.table, unseen)
			return nil
		}
		if digest := valuesDigest(table, cells); unseen[digest] > 0 {
			unseen[digest]--
			e.doubles++
		} else {
			e.unit.addsBeside(e.table, unseen)
		}
	}

	if e.doubles > 0 {
		text := fmt.Sprintf("would add %s with the same values as rows that %s has got meanwhile", aergosql.Plural(e.doubles, "row"), j.terms.Target)
		j.add(e, Finding{Kind: Doubled, Text: text, listed: true})
	}
	return nil
}

// doublesByCell is judgeDoubles for a careful merge by cell that has not been compared with a replay.
func (j *judge) doublesByCell(s *sqlcontract.Session, changes []sqlcontract.RowChange) ([]Finding, error) {
	if !j.terms.Careful || j.terms.CanRestate {
		return nil, nil
	}
	for _, change := range changes {
		if len(change.Old) > 0 || !isData(change.Key) {
			continue
		}
		table, _, cells, err := decodeChange(s, change)
		if ignoreUnreadable(err) != nil {
			return nil, err
		}
		if cells == nil || !isNumbered(table) {
			continue
		}
		contract, _, _, err := sqlcontract.RowKey(change.Key)
		if err != nil {
			return nil, err
		}
		unseen, err := j.unseenInserts(j.terms.Source, contract, table)
		if err != nil {
			return nil, err
		}
		if unseen[valuesDigest(table, cells)] > 0 {
			text := "both sides have added equal rows to " + contract + "." + table.Name + ", and a merge by cell would keep both"
			return []Finding{{Kind: Doubled, Text: text}}, nil
		}
	}
	return nil, nil
}

// addsBeside notes that an import adds a row that the target lacks to a table without a key. unseen has the target's new rows.
func (u *unit) addsBeside(table string, unseen rowCounts) {
	if u.hasOtherRows[table] != nil {
		return
	}
	if u.hasOtherRows == nil {
		u.hasOtherRows = map[string]func() bool{}
	}
	u.hasOtherRows[table] = sync.OnceValue(unseen.hasAny)
}

func (counts rowCounts) hasAny() bool {
	for _, n := range counts {
		if n > 0 {
			return true
		}
	}
	return false
}

// judgeNeedlessRemoval judges a step that changes nothing. If an import removes a row that the target has removed too, a new row of the
// target may be its corrected version. If the import has added other rows as well, one of these may be such a version too.
func (j *judge) judgeNeedlessRemoval(s *sqlcontract.Session, e *step) error {
	if e.class != imported || !e.removes() {
		return nil
	}
	hasOtherRows, addsRows := e.unit.hasOtherRows[e.table]
	if addsRows && hasOtherRows() {
		e.doubles++
		j.add(e, Finding{Kind: Doubled, Text: "replaces a row that " + j.terms.Target + " has replaced too, so both versions would stay", listed: true})
		return nil
	}
	if addsRows {
		text := "may replace a row that " + j.terms.Target + " has deleted, and its new version would arrive"
		j.add(e, Finding{Kind: Doubled, Text: text, listed: true})
		return nil
	}

	contract, err := contractIn(s, e.contract())
	if contract == nil {
		return err
	}
	table := contract.Table(e.table)
	if table == nil || !isNumbered(table) || slices.Contains(e.unit.numberedTables, e.table) {
		return nil
	}
	unseen, err := j.unseenInserts(e.Block, e.contract(), table)
	if err != nil || !unseen.hasAny() {
		return err
	}
	text := "deletes a row that " + j.terms.Target + " may have replaced, and its new version would stay"
	j.add(e, Finding{Kind: Doubled, Text: text, listed: true})
	return nil
}

// judgeContestedRemoval judges the removal of a row that stays because the target has changed it. A new row of the import may be its
// other version.
func (j *judge) judgeContestedRemoval(e *step, x *effect) {
	stays := func(row Row) bool { return len(row.Conflicts) > 0 && row.Merged != nil }
	if e.removes() && slices.Contains(e.unit.numberedTables, e.table) && slices.ContainsFunc(x.rows, stays) {
		j.add(e, Finding{Kind: Doubled, Text: "may replace a row that " + j.terms.Target + " has changed, so keeping that row would keep both versions"})
	}
}

func isNumbered(t *sqlcontract.Table) bool {
	return len(t.Key) == 1 && strings.HasPrefix(t.Columns[t.Key[0]].StoredAs(), importactions.RowNumber)
}

// unseenInserts counts the rows that the target has inserted into a table, and that the author of a block has not seen. The steps share the
// result, so that each row of the target stands for one row of the source.
func (j *judge) unseenInserts(block objectstore.Hash, contract string, t *sqlcontract.Table) (rowCounts, error) {
	seen, _, err := j.target.states(block)
	if err != nil || seen == nil {
		return nil, err
	}
	name := numberedTable{contract, t.StoredAs(), seen.Root()}
	if counts, isKnown := j.numbered[name]; isKnown {
		return counts, nil
	}

	counts := rowCounts{}
	j.numbered[name] = counts
	err = j.target.eachUnseenRow(block, name.contract, name.table, func(row Row) error {
		if row.Base == nil && row.Ours != nil {
			counts[valuesDigest(row.Table, row.Ours)]++
		}
		return nil
	})
	return counts, err
}

// valuesDigest identifies the values of a row. It omits NULLs, so that a column which only one side has added makes no difference.
func valuesDigest(t *sqlcontract.Table, cells []any) [sha256.Size]byte {
	var values []string
	for i, name := range t.StoredNames(t.Values) {
		if cells[i] != nil {
			values = append(values, fmt.Sprintf("%q=%#v", name, cells[i]))
		}
	}
	slices.Sort(values)
	return sha256.Sum256([]byte(strings.Join(values, ",")))
}
