package history

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func WhatifCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "whatif", Usage: "replay past calls with another contract, or without one call", Category: "history",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "contract", Usage: "use the contract `NAME=FILE.sql` in place of the deployed one"},
			&ucli.StringFlag{Name: "without", Usage: "leave out transaction `TX`"},
			&ucli.StringFlag{Name: "since", Usage: "begin after revision `REV`, or at a time: yesterday, 2026-11-01"},
		},
		Action: a.Action(runWhatIf), ShowsWaiting: true,
		Rights: func(c *ucli.Context) forward.Rights {
			return forward.Rights{Contracts: forward.PathsIn(c.String("contract"))}
		},
		Description: `Replays past calls in memory with one change, and prints which results and rows would differ.
--contract replays the calls since a revision with another version of a contract, and ignores later
deploys of that contract. --without TX leaves out the transaction TX, and replays from its block.
Nothing is stored.

aergo whatif replays past calls with their original arguments; it cannot predict how people would
have reacted to different results.`,
	}
}

func runWhatIf(a *command.Context, c *ucli.Context) error {
	format, err := a.RowFormat()
	if err != nil {
		return err
	}
	since, with := c.String("since"), audit.If{}
	if given := c.String("contract"); given != "" {
		name, file, ok := strings.Cut(given, "=")
		if !ok {
			name, file = strings.TrimSuffix(filepath.Base(given), ".sql"), given
		}
		source, modules, err := a.ReadContract(name, file)
		if err != nil {
			return err
		}
		with.Contract, with.Source, with.Modules = name, source, modules
	}
	const next = "aergo whatif --contract shop=new.sql --since yesterday · aergo whatif --without TX"
	if with.Contract == "" && c.String("without") == "" || since == "" && with.Contract != "" || c.NArg() > 0 {
		return fault.New(fault.InvalidArgument, next, "whatif needs --contract with --since, or --without")
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	l := r.Ledger()
	if tx := c.String("without"); tx != "" {
		t, err := l.Transaction(tx)
		if err != nil {
			return err
		}
		with.Without = t.ID
		since = cmp.Or(since, fmt.Sprintf("%s#%d", t.Block, t.Number-1))
	}
	if _, before, ok := command.Beginning(r, since); ok {
		since = cmp.Or(before, "#0")
	}
	w, err := audit.WhatIf(a.Ctx, l, since, "", with)
	if err != nil {
		return err
	}
	switch {
	case a.JSON:
		return a.Emit(jsonview.WhatIfOf(w))
	case format != "table":
		return diffTable(a, sourceOf(w.Rows))
	}
	a.Say("%s after block #%d ran again. Nothing was stored.", human.Plural(w.Calls, "call"), w.Since.Number)
	for _, g := range w.Answers {
		now := "would fail with " + g.Now
		switch {
		case g.Was == g.Now:
			now = "would get a different result"
		case g.Now == "ok":
			now = "would not fail with " + g.Was
		case g.Was != "ok":
			now += ", not with " + g.Was
		}
		a.Say("\n%s %s:", human.Plural(g.Count, "call"), now)
		lines := slicesx.Map(g.First, func(t audit.OtherAnswer) []string {
			return []string{"  " + t.Transaction.Short(), human.Clean(t.Text), a.Who(t.Account), otherText(t)}
		})
		a.Columns(lines)
		if more := g.Count - len(g.First); more > 0 {
			a.Say("  … and %d more", more)
		}
	}
	if len(w.Rows) == 0 {
		a.Say("\nThe rows would be the same.")
		return nil
	}
	a.Say("\n%s would differ at block #%d:", human.Plural(len(w.Rows), "row"), w.Head.Number)
	a.Merges().DiffLines(w.Rows)
	return nil
}

// otherText tells in a few words what a call would answer: why it would fail, or "total=400 → total=4000".
func otherText(t audit.OtherAnswer) string {
	if reason := jsonview.ReasonOf(t.Now); reason != "" {
		return human.Clean(reason)
	}
	was, now := saidText(t.Said), saidText(t.Now.Said)
	if was == now {
		return ""
	}
	return was + " → " + now
}

// saidText is the first row that a call returned, or its first event.
func saidText(s sqlcontract.Output) string {
	if len(s.Rows) > 0 {
		var parts []string
		for i, v := range s.Rows[0] {
			parts = append(parts, s.Columns[i]+"="+human.ShortCell(v))
		}
		return strings.Join(parts, " ")
	}
	if len(s.Events) > 0 {
		return render.EventText(s.Events[0])
	}
	return "nothing"
}
