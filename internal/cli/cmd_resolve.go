package cli

import (
	"cmp"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func (a *app) resolveCommand() *ucli.Command {
	return &ucli.Command{
		Name: "resolve", Usage: "resolve the conflicts of a merge, pull, rebase or cherry-pick", ArgsUsage: "[PATH…]", Category: "history",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "ours", Usage: "take the values of this branch"},
			&ucli.BoolFlag{Name: "theirs", Usage: "take the values of the source branch"},
			&ucli.StringFlag{Name: "where", Usage: "with --ours or --theirs: only the conflicts that meet an SQL `CONDITION` on conflicts()"},
			&ucli.StringSliceFlag{Name: "set", Usage: "set a cell to another value, `PATH=VALUE`"},
			&ucli.StringSliceFlag{Name: "set-null", Usage: "set the cell `PATH` to NULL"},
			&ucli.StringSliceFlag{Name: "leave-out", Usage: "leave out the SQL transaction or import that has transaction `ID`"},
			&ucli.StringSliceFlag{Name: "accept", Usage: "merge the SQL transaction or import that has transaction `ID`, and accept the loss"},
			&ucli.StringSliceFlag{Name: "undo", Usage: "reopen the conflicts of `PATH`, or of a transaction"},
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
	if c.IsSet("where") {
		if choices, err = a.choicesWhere(c, r, side); err != nil {
			return err
		}
	} else if side != 0 {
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
	for _, id := range c.StringSlice("leave-out") {
		choices = append(choices, request.Choice{Transaction: id, Take: merge.Ours})
	}
	for _, id := range c.StringSlice("accept") {
		choices = append(choices, request.Choice{Transaction: id, Take: merge.Theirs})
	}
	if slices.Contains(slices.Concat(c.StringSlice("leave-out"), c.StringSlice("accept")), "") {
		return fault.New(fault.InvalidChoice, "aergo conflicts", "the id of a transaction is empty")
	}
	if len(choices) == 0 {
		if !a.inTerminal || a.JSON {
			return fault.New(fault.ConfirmationNeeded, "aergo resolve --theirs", "this command asks about each conflict, but there is no terminal")
		}
		if choices, err = a.merges().Walk(a.stdin, into, open.Conflicts); err != nil {
			return err
		}
	}
	if side != 0 { // Walk shows the sums at each conflict, so it needs no further question
		command := "aergo resolve --" + side.String()
		for _, path := range c.Args().Slice() {
			command += " " + human.ShellWord(path)
		}
		if c.IsSet("where") {
			command += " --where " + human.ShellWord(c.String("where"))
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

// choicesWhere returns the choices of resolve --where.
func (a *app) choicesWhere(c *ucli.Context, r *repo.Repository, side merge.Side) ([]request.Choice, error) {
	if side == 0 || c.NArg() > 0 {
		return nil, fault.New(fault.InvalidChoice, `aergo resolve --theirs --where "theirs > ours"`, "--where needs --ours or --theirs, and no PATH")
	}
	choices, err := r.ConflictsWhere(a.ctx, c.String("into"), c.String("where"))
	if err == nil && len(choices) == 0 {
		err = fault.New(fault.NoSuchConflict, `aergo query "SELECT * FROM conflicts()"`, "no open conflict meets the condition")
	}
	for i := range choices {
		choices[i].Take = side
	}
	return choices, err
}

// settled prints the state of a merge after new choices.
func (a *app) settled(r *repo.Repository, m repo.MergeResult, into string) error {
	done := m.Kind == "up to date" || m.Kind == "picked" && m.Included == 0 && len(m.Conflicts) == 0
	if m.Block.IsZero() && !done {
		return a.openState(m, a.merges().ConflictLines)
	}
	into = cmp.Or(into, r.Ledger().Current())
	if a.JSON {
		return a.emitMerge(m, into)
	}
	if done && m.Block.IsZero() {
		a.Done("%s has all these changes already. The merge is closed without a block.", into)
		return nil
	}
	if err := a.merges().Overwritten(m, "This merge overwrites", into, "aergo diff "+m.Target.Short()+" "+m.Block.Short()); err != nil {
		return err
	}
	a.merges().SideEffects(m)
	if m.Kind != "consistent" {
		a.merges().ShortVerdicts(m)
		a.merges().DoneVerdicts("Checks pass. Block "+m.Block.Short(), into, m)
		return nil
	}
	a.Done("Checks pass. Merge block %s on %s.", m.Block.Short(), into)
	a.adviseSetval(m, into)
	return nil
}
