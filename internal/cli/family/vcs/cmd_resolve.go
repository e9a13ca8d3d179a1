package vcs

import (
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/copies"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func ResolveCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "resolve", Usage: "resolve the conflicts of a merge, pull, rebase or cherry-pick", ArgsUsage: "[PATH…]", Category: "history",
		UpdatesTeam: true,
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "ours", Usage: "take the values of this branch"},
			&ucli.BoolFlag{Name: "theirs", Usage: "take the values of the source branch"},
			&ucli.BoolFlag{Name: "both", Usage: "keep two new rows: join them if they have one UNIQUE value, and otherwise renumber that of the source"},
			copies.NotReferencesFlag(),
			&ucli.BoolFlag{Name: "drop-sums", Usage: "take one side of a column with MERGE RULE DELTA, and discard the change of the other side"},
			&ucli.StringFlag{Name: "where", Usage: "with --ours or --theirs: only the conflicts that meet an SQL `CONDITION` on conflicts()"},
			&ucli.StringSliceFlag{Name: "set", Usage: "set a cell to another value, `PATH=VALUE`"},
			&ucli.StringSliceFlag{Name: "set-null", Usage: "set the cell `PATH` to NULL"},
			&ucli.StringSliceFlag{Name: "leave-out", Usage: "leave out the SQL transaction or import that has transaction `ID`"},
			&ucli.StringSliceFlag{Name: "accept", Usage: "merge the SQL transaction or import that has transaction `ID`, and accept the loss"},
			&ucli.StringSliceFlag{Name: "undo", Usage: "reopen the conflicts of `PATH`, or of a transaction"},
			&ucli.StringFlag{Name: "into", Usage: "for the merge into branch `B`, not the current one"},
		},
		Action:       a.InRepo(runResolve),
		TakesMessage: true, Copies: cmdline.MustFollow,
		Rights: places.Connects,
		Description: `PATH selects the merge conflicts to resolve: shop.item[tea].price is a cell, shop.item.price a
column, shop.item a table, and shop a whole contract. As in SQL, you can leave out the contract
if only one has the table: item[tea].price. The most specific PATH applies. Quote a key
value that contains a comma, ], = or a quote: '["a,b",1]'. aergo conflicts --json prints each PATH.

Without PATH, --ours and --theirs resolve all conflicts. Without --ours, --theirs or --set, the
command asks about each conflict. When no conflict remains, the merge block is created and records
your choices. "Ours" is the branch that the command changes, also in a rebase. A push merges
your waiting changes into the branch, so there --theirs keeps them, and --ours gives them up.

If each side has a new row, --both loses neither. Two rows with one UNIQUE value become one row under
the target's key, and each cell in which they differ is then a conflict. If they have only one number,
the source's row gets a new one. In both cases, the rows that refer to it follow. If columns such as
list_id look like references but have no foreign key, the command asks whether they follow too. Without
a terminal it needs the answer as a flag: --yes lets them follow, and --not-references keeps their values.

--leave-out and --accept decide about a whole SQL transaction or import. Without PATH, the target's
side also leaves these out, and the source's side accepts a drop, a stale read or doubled rows.

The flags --ours and --theirs also resolve a violated FOREIGN KEY, UNIQUE or CHECK, by
taking all rows involved from that side. You must own the contract or have its RESOLVE ROLE.
If the conflict names a transaction instead of rows, correct the rows, or leave it out.

In a column declared with MERGE RULE DELTA, a merge normally adds up both sides' changes. Choosing
one side's value discards the other's change, so aergo resolve asks for confirmation.`,
	}
}

func runResolve(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if c.IsSet("undo") {
		return undoResolve(a, c, r)
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	into := c.String("into")
	open, err := r.PeekConflicts(mergechoice.OnlyList(a.Ctx), key, into)
	if err != nil {
		return err
	}
	if !open.ByRequest { // otherwise --continue checks it, and a fetch could bring conflicts that the user has not seen
		if err := checkMergingRequest(a, r.Ledger(), into); err != nil {
			return err
		}
	}
	var choices []request.Choice
	side := merge.Side(0)
	switch {
	case c.Bool("ours") && c.Bool("theirs"):
		return fault.New(fault.InvalidChoice, "aergo resolve --ours PATH", "--ours and --theirs cannot be used together")
	case c.Bool("both") && (c.Bool("ours") || c.Bool("theirs")):
		return fault.New(fault.InvalidChoice, "aergo resolve --both PATH", "--both cannot be used together with --ours or --theirs")
	case c.Bool("both"):
		side = merge.Both
	case c.Bool("ours"):
		side = merge.Ours
	case c.Bool("theirs"):
		side = merge.Theirs
	}
	if c.IsSet("where") {
		if choices, err = choicesWhere(a, c, r, side); err != nil {
			return err
		}
	} else if side != 0 {
		for _, p := range c.Args().Slice() {
			path, err := fullPath(r, into, p)
			if err != nil {
				return err
			}
			choice, err := request.ParsePath(path)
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
		if value == "NULL" {
			a.Note("For --set, NULL is a text of four letters. For an empty cell: aergo resolve --set-null %s", human.ShellWord(path))
		}
		choice, err := choiceOfValue(r, into, path, &value)
		if err != nil {
			return err
		}
		choices = append(choices, choice)
	}
	for _, path := range c.StringSlice("set-null") {
		choice, err := choiceOfValue(r, into, path, nil)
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
		if !a.InTerminal || a.JSON {
			return fault.New(fault.ConfirmationNeeded, "aergo resolve --theirs", "this command asks about each conflict, but there is no terminal")
		}
		if open.OfPush { // the walk shows them
			if open, err = r.Conflicts(mergechoice.OnlyList(a.Ctx), key, into); err != nil {
				return err
			}
		}
		if choices, err = a.Merges().Between(open).Walk(a.Stdin, into, open.Conflicts); err != nil {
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
		if err := confirmSums(a, open, choices, command+" --drop-sums"); err != nil {
			return err
		}
	}
	if err := confirmSuspects(a, r, open, choices); err != nil {
		return err
	}
	m, err := sending.Sending(a, r).Settle(listingContext(a), key, into, choices...)
	if m.HasChanged && fault.Is(err, fault.ReplayDiffers) {
		a.Warn("Nothing was resolved, because the branch has got other values since the conflicts were shown. Choose again.")
		return openState(a, m, a.Merges().Between(m).AllConflictLines)
	}
	if err != nil {
		return err
	}
	return settledAndClosed(a, r, m, into)
}

// choiceOfValue returns the choice that sets a cell. nil means NULL.
func choiceOfValue(r *repo.Repository, into, path string, value *string) (request.Choice, error) {
	path, err := fullPath(r, into, path)
	if err != nil {
		return request.Choice{}, err
	}
	return mergechoice.Set(r.Ledger(), into, path, value)
}

// choicesWhere returns the choices of resolve --where.
func choicesWhere(a *command.Context, c *ucli.Context, r *repo.Repository, side merge.Side) ([]request.Choice, error) {
	if side == 0 || c.NArg() > 0 {
		return nil, fault.New(fault.InvalidChoice, `aergo resolve --theirs --where "theirs > ours"`, "--where needs --ours or --theirs, and no PATH")
	}
	choices, err := r.ConflictsWhere(a.Ctx, c.String("into"), c.String("where"))
	if err == nil && len(choices) == 0 {
		err = fault.New(fault.NoSuchConflict, `aergo query "SELECT * FROM conflicts()"`, "no open conflict meets the condition")
	}
	for i := range choices {
		choices[i].Take = side
	}
	return choices, err
}
