package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func (a *app) byCells(m repo.MergeResult, into string) error {
	if len(m.Conflicts) > 0 {
		a.status = 1
	}
	if a.JSON {
		return a.emitMerge(m, into)
	}
	if len(m.Conflicts) > 0 {
		a.takenBack(m, into) // without conflicts, the merge has already listed them and asked for confirmation
	}
	a.verdicts(m)
	all := "aergo diff " + m.Target.Short() + " " + m.Block.Short()
	if m.Block.IsZero() {
		all = "aergo merge " + m.Source.Short() + " --preview --json"
	}
	if err := a.overwritten(m, "This merge overwrites", into, all); err != nil {
		return err
	}
	if len(m.Conflicts) == 0 {
		a.Done("Merge block %s on %s: %s by cell, %s.", m.Block.Short(), into, human.Plural(m.Rows, "row"), human.ChangeSummary(m.Changes))
		_, err := a.joined(m, into)
		return err
	}
	a.conflictLines(m.Conflicts)
	a.Say("%s. The merge waits until they are settled; the branch is unchanged.", human.Plural(len(m.Conflicts), "conflict"))
	a.conflictNext(m)
	return nil
}

// mergeCommand is the command with which the user merges: aergo merge, or aergo request merge.
func mergeCommand(m repo.MergeResult) string {
	if m.ByRequest {
		return "aergo request merge"
	}
	return "aergo merge"
}

func (a *app) conflictNext(m repo.MergeResult) {
	list := m.Conflicts
	if slices.ContainsFunc(list, repo.Conflict.Sum) {
		a.Next("to keep the changes of both sides, run the calls again: aergo merge --abort, then %s %s --automatic. To choose values: aergo resolve", mergeCommand(m), m.Source.Short())
		return
	}
	i := slices.IndexFunc(list, repo.Conflict.Open)
	if i < 0 {
		a.Next("give the merge up with aergo merge --abort, correct the rows with a call on one of the branches, and merge again.")
		return
	}
	path := list[i].Contract + "." + list[i].Table
	if list[i].Column != "" {
		path += "." + list[i].Column
	}
	a.Next("aergo resolve · aergo resolve --theirs %s · aergo merge --abort", human.ShellWord(path))
}

// conflictLines prints each conflict: where, base → ours | base → theirs, and
// who did what on each side.
func (a *app) conflictLines(list []repo.Conflict) {
	var lines [][]string
	for _, c := range list {
		where := []string{"  " + c.Contract + "." + c.Table, human.KeyTextWith(ledger.RowDiff{Columns: c.KeyNames, Key: c.Key}, human.ShortCell), c.Column}
		if c.Open() {
			what := a.sideText(c, c.InOurs, c.Ours) + " | " + a.sideText(c, c.InTheirs, c.Theirs)
			lines = append(lines, append(where, what, a.conflictWord(c), a.byText(c)))
			continue
		}
		lines = append(lines, append(where, strings.TrimSpace(rowCells(c.Columns, c.Merged)), a.conflictWord(c), a.byText(c)))
	}
	a.Columns(lines)
}

func (a *app) conflictWord(c repo.Conflict) string {
	word := "CONFLICT"
	switch {
	case !c.Open():
		word = strings.ToUpper(c.Kind)
		if c.Text != "" {
			word += " " + human.Clean(c.Text)
		}
	case c.Kind != "cell":
		word += " (" + c.Kind + ")"
	}
	return word
}

// sideText shows how one side changed a cell: "400 → 450".
func (a *app) sideText(c repo.Conflict, in bool, cells []any) string {
	before, after := "absent", "absent"
	switch {
	case c.BaseUnknown:
		before = "?"
	case c.InBase:
		before = cellsText(c, c.Base)
	}
	if in {
		after = cellsText(c, cells)
	}
	if before == after {
		return "kept"
	}
	if c.Column == "" && in && c.InBase {
		return "changed"
	}
	return before + " → " + after
}

func cellsText(c repo.Conflict, cells []any) string {
	if c.Column != "" && len(cells) == 1 {
		return human.ShortCell(cells[0])
	}
	return "present"
}

func rowCells(names []string, cells []any) string {
	var b strings.Builder
	for i, v := range cells {
		fmt.Fprintf(&b, " %s=%s", names[i], human.ShortCell(v))
	}
	return b.String()
}

func (a *app) byText(c repo.Conflict) string {
	side := func(list []ledger.CallSummary) string {
		if len(list) == 0 {
			return "-"
		}
		last := list[len(list)-1]
		s := fmt.Sprintf("%s by %s", human.Clean(last.Text), a.Who(last.Account))
		if len(list) > 1 {
			s += fmt.Sprintf(" and %d more", len(list)-1)
		}
		return s
	}
	return "ours: " + side(c.OursBy) + " · theirs: " + side(c.TheirsBy)
}

func (a *app) conflictsCommand() *ucli.Command {
	return &ucli.Command{
		Name: "conflicts", Usage: "list the open conflicts of a merge by cell", Category: "history",
		Flags: []ucli.Flag{&ucli.StringFlag{Name: "into", Usage: "for the merge into branch `B`, not the current one"}},
		Action: func(c *ucli.Context) error {
			r, key, err := a.openSigning()
			if err != nil {
				return err
			}
			m, err := r.Conflicts(a.ctx, key, c.String("into"))
			if err != nil {
				return err
			}
			return a.openState(m)
		},
	}
}

func (a *app) openState(m repo.MergeResult) error {
	if len(m.Conflicts) > 0 {
		a.status = 1
	}
	if a.JSON {
		return a.emit(jsonview.MergeOf(m))
	}
	a.conflictLines(m.Conflicts)
	if len(m.Conflicts) == 0 {
		a.Say("All conflicts are settled.")
		a.Next("%s --continue", mergeCommand(m))
		return nil
	}
	a.Say("%s in the merge of %s.", human.Plural(len(m.Conflicts), "conflict"), m.Source.Short())
	a.conflictNext(m)
	return nil
}

func (a *app) resolveCommand() *ucli.Command {
	return &ucli.Command{
		Name: "resolve", Usage: "settle conflicts of a merge by cell", ArgsUsage: "[PATH…]", Category: "history",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "ours", Usage: "take the values of this branch"},
			&ucli.BoolFlag{Name: "theirs", Usage: "take the values of the source branch"},
			&ucli.StringSliceFlag{Name: "set", Usage: "set a cell to another value, `PATH=VALUE`"},
			&ucli.StringSliceFlag{Name: "set-null", Usage: "set the cell `PATH` to NULL"},
			&ucli.StringSliceFlag{Name: "undo", Usage: "reopen the conflicts of `PATH`"},
			&ucli.StringFlag{Name: "into", Usage: "for the merge into branch `B`, not the current one"},
		},
		Action: a.inRepo(a.resolve),
	}
}

func (a *app) resolve(c *ucli.Context, r *repo.Repository) error {
	if c.IsSet("undo") {
		return a.unsettle(c, r)
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	into := c.String("into")
	open, err := r.Conflicts(a.ctx, key, into)
	if err != nil {
		return err
	}
	var choices []request.Choice
	side := merge.Side(0)
	switch {
	case c.Bool("ours") && c.Bool("theirs"):
		return fault.New(fault.InvalidChoice, "aergo resolve --ours PATH", "--ours and --theirs cannot be used together")
	case c.Bool("ours"):
		side = merge.Ours
	case c.Bool("theirs"):
		side = merge.Theirs
	}
	if side != 0 {
		for _, p := range c.Args().Slice() {
			choice, err := request.ParsePath(p)
			if err != nil {
				return err
			}
			choice.Take = side
			choices = append(choices, choice)
		}
		if c.NArg() == 0 {
			choices = append(choices, request.Choice{Take: side})
		}
	} else if c.NArg() > 0 {
		return fault.New(fault.InvalidChoice, "aergo resolve --theirs "+c.Args().First(), "PATH needs a choice: --ours or --theirs, or use --set PATH=VALUE")
	}
	for _, text := range c.StringSlice("set") {
		path, value, ok := cutPath(text)
		if !ok {
			return fault.New(fault.InvalidChoice, "aergo resolve --set 'shop.item[tea].price=475'", "--set %s has no value", text)
		}
		choice, err := request.SetPath(r.Ledger(), into, path, &value)
		if err != nil {
			return err
		}
		choices = append(choices, choice)
	}
	for _, path := range c.StringSlice("set-null") {
		choice, err := request.SetPath(r.Ledger(), into, path, nil)
		if err != nil {
			return err
		}
		choices = append(choices, choice)
	}
	if len(choices) == 0 {
		if choices, err = a.walkConflicts(r, into, open.Conflicts); err != nil {
			return err
		}
	}
	if side != 0 { // walkConflicts shows the sums at each conflict, so it needs no further question
		command := "aergo resolve --" + side.String()
		for _, path := range c.Args().Slice() {
			command += " " + human.ShellWord(path)
		}
		if err := a.confirmSums(open, choices, command+" --yes"); err != nil {
			return err
		}
	}
	m, err := r.Settle(a.ctx, key, into, choices...)
	if err != nil {
		return err
	}
	return a.settled(r, m, into)
}

// settled prints the state of a merge after new choices.
func (a *app) settled(r *repo.Repository, m repo.MergeResult, into string) error {
	done := m.Kind == "up to date"
	if m.Block.IsZero() && !done {
		return a.openState(m)
	}
	into = cmp.Or(into, r.Ledger().Current())
	if a.JSON {
		return a.emitMerge(m, into)
	}
	if done {
		a.Done("%s has all these changes already. The merge is closed without a block.", into)
		return nil
	}
	if err := a.overwritten(m, "This merge overwrites", into, "aergo diff "+m.Target.Short()+" "+m.Block.Short()); err != nil {
		return err
	}
	a.Done("Checks pass. Merge block %s on %s.", m.Block.Short(), into)
	return nil
}

// endMerge is merge --abort and --continue.
func (a *app) endMerge(c *ucli.Context) error {
	for _, flag := range []string{"automatic", "consistent", "disclose", "dry-run", "no-ff", "strict"} {
		if c.NArg() > 0 || c.Bool(flag) || c.Bool("abort") && c.Bool("continue") {
			return fault.New(fault.InvalidChoice, "aergo merge --abort", "--abort and --continue can be combined only with --into")
		}
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	into := c.String("into")
	if c.Bool("abort") {
		if err := r.AbortMerge(into); err != nil {
			return err
		}
		a.Done("The merge is aborted. The branch is unchanged.")
		return a.document(map[string]any{"aborted": true})
	}
	if a.request != nil { // the request closes the open merge, as a merge block does
		if err := a.ask(r, repo.Merge{MergeOptions: repo.MergeOptions{Into: into}}); err != nil {
			return err
		}
		return r.AbortMerge(into)
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	m, err := r.Settle(a.ctx, key, into)
	if err != nil {
		return a.askProducer(err, "merge --continue")
	}
	return a.settled(r, m, into)
}
