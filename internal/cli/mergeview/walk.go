package mergeview

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// Walk shows each conflict and asks what to take. The user can go back, and can stop with
// q. It returns the choices made so far.
func (p View) Walk(terminal io.Reader, into string, list []repo.Conflict) ([]request.Choice, error) {
	open := slices.DeleteFunc(slices.Clone(list), func(c repo.Conflict) bool { return !c.Open() })
	chosen := make([]*request.Choice, len(open))
	in := bufio.NewReader(terminal)
	for i := 0; i < len(open); {
		p.showConflict(open[i], chosen[i], i+1, len(open))
		values := "=VALUE, [n]ull, "
		if open[i].Column == "" {
			values = ""
		}
		if open[i].CanKeepBoth() {
			values += "[k]eep both, "
		}
		fmt.Fprint(p.Err, "[o]urs, [t]heirs, "+values+"[s]kip, [b]ack, [q]uit: ")
		var line string
		err := notify.Await(p.Ctx, func() (err error) { line, err = in.ReadString('\n'); return err }, func() {})
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, fmt.Errorf("reading the answer: %w", err)
		}
		path := jsonview.ConflictPath(open[i])
		choice, err2 := request.ParsePath(path)
		if err2 != nil {
			return nil, err2
		}
		switch answer := strings.TrimSpace(line); {
		case answer == "o", answer == "ours":
			choice.Take, choice.GiveUp = merge.Ours, true // showConflict has shown what is discarded
			chosen[i] = &choice
			i++
		case answer == "t", answer == "theirs":
			choice.Take, choice.GiveUp = merge.Theirs, true
			chosen[i] = &choice
			i++
		case (answer == "k" || answer == "both") && open[i].CanKeepBoth():
			choice.Take = merge.Both
			chosen[i] = &choice
			i++
		case (strings.HasPrefix(answer, "=") || answer == "n" || answer == "null") && open[i].Column != "":
			var value *string // none: NULL
			if rest, is := strings.CutPrefix(answer, "="); is {
				rest = strings.TrimSpace(rest)
				value = &rest
			}
			set, err := mergechoice.Set(p.Ledger, into, path, value)
			if text, isUnread := set.Value.(mergechoice.Text); isUnread {
				set, _, err = open[i].Choose(merge.Value, text)
			}
			if err != nil {
				p.Note("%v", err)
				continue
			}
			chosen[i] = &set
			i++
		case answer == "s", answer == "skip":
			chosen[i] = nil
			i++
		case answer == "b", answer == "back":
			i = max(0, i-1)
		case answer == "q", answer == "quit", err != nil:
			i = len(open)
		}
	}
	var choices []request.Choice
	for _, c := range chosen {
		if c != nil {
			choices = append(choices, *c)
		}
	}
	return choices, nil
}

// showConflict prints one conflict on several lines.
func (p View) showConflict(c repo.Conflict, chosen *request.Choice, n, of int) {
	side := func(in bool, cells []any) string {
		switch {
		case !in:
			return "absent"
		case c.Column != "":
			return CellsText(c, cells)
		}
		return strings.TrimSpace(RowCells(c.Columns, cells))
	}
	by := func(list []ledger.CallSummary) string {
		parts := slicesx.Map(list, func(x ledger.CallSummary) string { return human.Clean(x.Text) + " by " + p.Who(x.Account) })
		return strings.Join(parts, ", ")
	}
	base := side(c.InBase, c.Base)
	if c.BaseUnknown {
		base = "?"
	}
	head := fmt.Sprintf("%d/%d  %s  %s", n, of, human.Clean(jsonview.ConflictPath(c)), c.Kind)
	if c.Rule != "" {
		head += "  (MERGE RULE " + c.Rule + ")"
	}
	p.Say("%s", head)
	p.Columns([][]string{{"  base", base}, {"  ours", side(c.InOurs, c.Ours), by(c.OursBy)}, {"  theirs", side(c.InTheirs, c.Theirs), by(c.TheirsBy)}})
	if c.Sum() {
		p.Say("  Taking one side discards the change of the other side: %s. To keep both: aergo merge SRC --automatic", SumText(c))
	}
	if chosen != nil {
		what := chosen.Take.String()
		if chosen.Take == merge.Value {
			what += " " + human.ShortCell(chosen.Value)
		}
		p.Say("  chosen: %s", what)
	}
	_ = p.Out.Flush()
}
