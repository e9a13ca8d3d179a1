package webui

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Change is the one view of a change: the plan of an import or a revert, a comparison, a merge request, or a part of the history. The template
// "change" shows its fields in this order, and leaves out the empty ones.
type Change struct {
	Planned    bool     // it has not been made yet
	Into, From string   // the names of the two sides, for conflicts and losses
	Revisions  []string // where the contracts of its tables are looked up; the first one that has a column names it

	// Headers has the headers of columns that no revision has yet, by contract, table and column.
	Headers map[[3]string]string

	Conflicts Conflicts
	Losses    Losses

	Schema   []jsonview.SchemaChange
	Rows     []jsonview.Row
	Totals   ledger.ChangeCounts // of all rows, if Rows may lack some and their numbers are known
	RowsNote string              // says what the rows are, if they are not simply those of the change
	MoreRows string              // says which rows are not listed, if any
	ListAll  string              // the command that lists all rows, if there is one

	Details Details
}

// Losses is the work that a merge leaves out or replaces.
type Losses struct {
	LeftOut  []jsonview.Call
	NoEffect []jsonview.Call
	Replaced []jsonview.Overwritten // values that the target has set since the branches diverged
	Chosen   []jsonview.Choice
	Unknown  string // why the lists may be incomplete
}

// Details says how a change is made. The page folds it away.
type Details struct {
	Calls     []jsonview.Call
	Merge     *jsonview.Merge // has the verdicts
	Contracts []mergerequest.ContractChange
}

// ChangeHTML renders a planned change of a branch for a script that puts it into a page, which needs css/change.css. It lists at most
// as many rows as a page does, and has no links.
func ChangeHTML(ctx context.Context, s *gateway.Session, branch string, c Change) (string, error) {
	v := &visit{Context: ctx, Ledger: s.View.Ledger(), repo: s.View, Account: s.Account, memory: membudget.HoldFor(ctx)}
	v.r = &http.Request{URL: &url.URL{}, Form: url.Values{"at": {branch}}}

	c.Planned, c.Revisions = true, []string{branch}
	if omitted := shorten(&c.Rows, rowLines); omitted > 0 && c.MoreRows == "" {
		c.MoreRows = moreRows(omitted)
	}

	var text strings.Builder
	err := templates()["base"].ExecuteTemplate(&text, "change", []any{v, c})
	return text.String(), err
}

// moreRows returns a text for Change.MoreRows.
func moreRows(omitted int) string {
	if omitted == 0 {
		return ""
	}
	return plural(omitted, "more row is", "more rows are") + " not shown."
}

// addDifference adds the schema changes and the first rows that differ between two blocks, unless this replica lacks the rows of the first.
func (v *visit) addDifference(c *Change, before, after objectstore.Hash) error {
	isShallow, err := v.History().Shallow(before)
	if err == nil && !isShallow {
		err = v.readDifference(c, before, after)
	}
	if isShallow || fault.Is(err, fault.Shallow) {
		c.RowsNote = "Not all rows can be shown, because this replica lacks the earlier ones."
		return nil
	}
	return err
}

func (v *visit) readDifference(c *Change, before, after objectstore.Hash) error {
	schema, err := v.DiffSchema(before.String(), after.String())
	if err != nil {
		return err
	}
	c.Schema, c.Revisions = jsonview.SchemaChanges(schema), append(c.Revisions, after.String(), before.String())

	err = v.Diff(v, before.String(), after.String(), func(row ledger.RowDiff) error {
		if len(c.Rows) == rowLines || !v.hasRoomFor(row.Old, row.New) {
			c.MoreRows, c.ListAll = "There are more rows.", "aergo diff "+before.Short()+" "+after.Short()
			return fault.ErrEnough
		}
		c.Rows = append(c.Rows, jsonview.Row(row))
		return nil
	})
	return fault.Enough(err)
}

// addRows adds the first ones of total rows.
func (v *visit) addRows(c *Change, rows []ledger.RowDiff, total int) {
	for _, row := range rows {
		if len(c.Rows) == rowLines || !v.hasRoomFor(row.Old, row.New) {
			break
		}
		c.Rows = append(c.Rows, jsonview.Row(row))
	}
	c.MoreRows = moreRows(total - len(c.Rows))
}

// shorten keeps at most n entries of a list, and returns the number of the others.
func shorten[T any](list *[]T, n int) (removed int) {
	kept := min(len(*list), n)
	removed = len(*list) - kept
	*list = (*list)[:kept]
	return removed
}

// contractAt returns nil if the revision lacks the contract, or this replica lacks the revision's rows.
func (v *visit) contractAt(revision, name string) (*sqlcontract.Contract, error) {
	at := [2]string{revision, name}
	if contract, isKnown := v.versions[at]; isKnown {
		return contract, nil
	}

	contract, _, err := v.Contract(revision, name)
	if err != nil && !fault.Is(err, fault.NotDeployed) && !fault.Is(err, fault.NoSuchAction) && !fault.Is(err, fault.Shallow) {
		return nil, err
	}
	if v.versions == nil {
		v.versions = map[[2]string]*sqlcontract.Contract{}
	}
	v.versions[at] = contract
	return contract, nil
}

// headerIn returns what the user calls a column of a change.
func (v *visit) headerIn(c Change, contract, table, column string) (string, error) {
	if header, isPlanned := c.Headers[[3]string{contract, table, column}]; isPlanned {
		return header, nil
	}
	for _, revision := range c.Revisions {
		version, err := v.contractAt(revision, contract)
		if err != nil {
			return "", err
		}
		if version != nil && columnOf(version.Table(table), column) != nil {
			return v.HeaderAt(revision, contract+"."+table, column)
		}
	}
	return column, nil
}

// schemaChanges are the schema changes of a Change, sorted by whether a person has made them.
type schemaChanges struct{ Shown, Generated []jsonview.SchemaChange }

// SchemaOf separates the actions that an import has generated from the changes that a reviewer must see.
func (v *visit) SchemaOf(c Change) (sorted schemaChanges, err error) {
	for _, s := range c.Schema {
		isGenerated, err := v.isGenerated(c, s)
		if err != nil {
			return sorted, err
		}
		if isGenerated {
			sorted.Generated = append(sorted.Generated, s)
		} else {
			sorted.Shown = append(sorted.Shown, s)
		}
	}
	return sorted, nil
}

// isGenerated reports whether a schema change is about an action that is an import's in every revision that has it.
func (v *visit) isGenerated(c Change, s jsonview.SchemaChange) (bool, error) {
	words := strings.FieldsFunc(s.What, func(r rune) bool { return strings.ContainsRune(" (,", r) })
	if len(words) < 2 || words[0] != "action" {
		return false, nil
	}

	var verdicts []bool
	for _, revision := range c.Revisions {
		contract, err := v.contractAt(revision, s.Contract)
		if err != nil {
			return false, err
		}
		if contract != nil && contract.Action(words[1]) != nil {
			verdicts = append(verdicts, importactions.In(contract.Source).IsOfImport(words[1]))
		}
	}
	return len(verdicts) > 0 && !slices.Contains(verdicts, false), nil
}
