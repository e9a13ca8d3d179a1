package history

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// showReplay executes a transaction again if the user wants it or if it is fast. Otherwise trace is
// nil, and left is a message with the reason.
func showReplay(a *command.Context, c *ucli.Context, r *repo.Repository, t ledger.TransactionInfo) (trace *sqlcontract.Report, left string, err error) {
	if c.Bool("no-trace") {
		return nil, "", nil
	}
	trace, err = audit.Replay(a.Ctx, r.Ledger(), t.ID.String(), !c.Bool("trace"))
	switch f := fault.Of(err); {
	case errors.Is(err, audit.ErrCostly):
		return nil, "The steps of this transaction are not shown, because it takes long to execute it again: aergo show " + t.ID.Short() + " --trace", nil
	case f != nil && f.ID == fault.PatchNotApplicable:
		return nil, "This is the patch of a consistent merge. To see who chose which value: aergo show " + t.Block.Short(), nil
	case f != nil && (f.ID == fault.ArgumentsErased || f.ID == fault.EarlierFormat) && !c.Bool("trace"):
		return nil, "The steps of this transaction cannot be shown: " + f.What + ".", nil
	}
	return trace, "", err
}

func showTransaction(a *command.Context, c *ucli.Context, r *repo.Repository, t ledger.TransactionInfo) error {
	trace, left, err := showReplay(a, c, r, t)
	if err != nil {
		return err
	}
	rc := t.Receipt
	if a.JSON {
		return a.Emit(jsonview.TransactionOf(t, trace))
	}
	status := rc.Status.String()
	if merge.Restated(rc) {
		status = "restated: " + jsonview.ReasonOf(rc)
	} else if rc.Status != sqlcontract.StatusOK {
		status += ": " + jsonview.ReasonOf(rc) + " [" + rc.Code + "]"
	}
	by := a.WhoFull(t.Account)
	if t.SignedBy != "" {
		by = a.Who(t.SignedBy) + " for " + by
	}
	lines := [][]string{{"transaction", jsonview.ID(t.ID)}, {"what", human.Clean(t.Kind + " " + strings.TrimPrefix(t.Text, t.Kind+" "))},
		{"by", by}, {"created", a.Date(t.Created)}, {"expires", a.Date(t.Expiry)}}
	if !t.Provenance.IsZero() {
		lines = append(lines, []string{"provenance", jsonview.ID(t.Provenance) + "  of a private branch"})
	}
	if !t.Origin.IsZero() {
		lines = append(lines, []string{"ledger", jsonview.ID(t.Origin) + "  the origin"})
	}
	for _, b := range t.Blocks {
		where := jsonview.ID(b)
		if b == t.Block {
			where += fmt.Sprintf("  number %d, position %d", t.Number, t.Position)
		}
		lines = append(lines, []string{"in block", where})
	}
	if len(t.Branches) > 0 {
		lines = append(lines, []string{"on", human.Clean(strings.Join(t.Branches, ", "))})
	} else {
		lines = append(lines, []string{"on", "no branch (the block was removed)"})
	}
	lines = append(lines, []string{"status", human.Clean(status)},
		[]string{"gas", strconv.FormatUint(rc.Gas, 10) + " of " + strconv.FormatUint(t.GasLimit, 10)})
	if rc.Fee > 0 {
		lines = append(lines, []string{"fee", sqlcontract.Coins(rc.Fee) + ", paid by " + human.Clean(a.WhoFull(objectstore.Account(rc.Payer)))})
	}
	a.Columns(lines)
	a.SayMessage("", t.Message)
	if t.Args == nil {
		a.Say("arguments erased")
	}
	for _, n := range slices.Sorted(maps.Keys(t.Args)) {
		if rows, ok := t.Args[n].([]byte); ok && n == sqlcontract.RowsArg {
			a.Say("  %s  (%d bytes of row changes)", n, len(rows))
			continue
		} else if s, ok := t.Args[n].(string); ok && t.Kind == "deploy" {
			a.Say("  %s  (%d bytes: aergo contract show %s)", n, len(s), t.Contract)
			continue
		}
		a.Say("  %s = %s", n, human.Cell(t.Args[n]))
	}
	if trace != nil && trace.Refusal != nil {
		a.Say("\n%s", signing.Why(a, *trace.Refusal, t.Account))
	}
	for _, r := range t.Changes {
		if r.Contract != t.Contract { // a statement of another contract that was called
			r.Table = r.Contract + "." + r.Table
		}
		a.Say("  %s", a.RowText(r))
	}
	if rc.Erased() {
		a.Say("result erased")
	}
	for _, e := range rc.Events {
		a.Say("  %s", render.EventText(e))
	}
	if len(rc.Columns) > 0 {
		if err := a.PrintRows(rc.Columns, rc.Rows); err != nil {
			return err
		}
	}
	if trace != nil {
		gasTable(a, trace)
	}
	if left != "" {
		a.Next("%s", left)
	}
	return nil
}

// gasTable shows what each statement did and cost.
func gasTable(a *command.Context, t *sqlcontract.Report) {
	if len(t.Lines) == 0 {
		return
	}
	several := slices.ContainsFunc(t.Lines, func(l sqlcontract.Line) bool {
		return l.Action != t.Lines[0].Action || l.Contract != t.Lines[0].Contract
	})
	rows := [][]string{{"line", "runs", "rows", "changes", "gas", "work", "statement"}}
	sum, work := t.Rest, t.RestWork
	for _, l := range t.Lines {
		sum, work = sum+l.Gas, work+l.Work
		place := strconv.Itoa(l.Line)
		if several {
			place = strings.Repeat("  ", l.Depth) + l.Contract + "." + l.Action + ":" + place
		}
		truth := ""
		switch {
		case l.Failed:
			truth = "✗ "
		case l.False > 0 && l.True > 0:
			truth = fmt.Sprintf("%d× true, %d× false: ", l.True, l.False)
		case l.False > 0:
			truth = "false: "
		}
		rows = append(rows, []string{place, strconv.Itoa(l.Runs), strconv.Itoa(l.Rows), strconv.Itoa(l.Changes), units(l.Gas), units(l.Work), truth + human.Shorten(human.Clean(l.Text), 60)})
	}
	rows = append(rows, []string{"", "", "", "", units(t.Rest), units(t.RestWork), "signature, arguments and final checks"}, []string{"", "", "", "", units(sum), units(work), "total"})
	for i := 0; work == 0 && i < len(rows); i++ { // engine 1 counts work as gas
		rows[i] = slices.Delete(rows[i], 5, 6)
	}
	for column := 1; column < len(rows[0])-1; column++ { // align numbers to the right
		width := 0
		for _, r := range rows {
			width = max(width, len(r[column]))
		}
		for _, r := range rows {
			r[column] = strings.Repeat(" ", width-len(r[column])) + r[column]
		}
	}
	a.Say("")
	a.Columns(rows)
}

// units formats gas, given in 1/64, with one decimal.
func units(gas64 uint64) string { return strconv.FormatFloat(float64(gas64)/64, 'f', 1, 64) }
