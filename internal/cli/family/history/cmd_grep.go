package history

import (
	"bytes"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func GrepCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "grep", Usage: "search the whole history for a value", ArgsUsage: "TEXT", Category: "history",
		Flags: []ucli.Flag{
			flags.All(),
			&ucli.BoolFlag{Name: "shallow", Usage: "search even if this replica has only the headers of some blocks"},
		},
		Action: a.InRepo(runGrep), ShowsWaiting: true,
		Description: `Searches all blocks and waiting requests in this replica for TEXT, ignoring case. Use it to confirm
that aergo erase has removed a value. The exit status is 1 if nothing is found.`,
	}
}

func runGrep(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	text := strings.ToLower(c.Args().First())
	if text == "" {
		return fault.New(fault.InvalidArgument, "aergo grep TEXT", "the text to search for is empty")
	}
	var values []ledger.Value
	headers, err := r.Ledger().EachValue(a.Ctx, func(v ledger.Value) {
		if strings.Contains(strings.ToLower(v.Text), text) {
			v.Text = ""
			values = append(values, v)
		}
	})
	if err != nil {
		return err
	}
	found := jsonview.Places(r.Ledger(), values)
	err = request.Each(r.Ledger(), func(id objectstore.Hash, data []byte) error {
		if bytes.Contains(bytes.ToLower(data), []byte(text)) {
			found = append(found, jsonview.Found{Place: "request", Transaction: jsonview.ID(id)})
		}
		return nil
	})
	if err != nil {
		return err
	}
	if headers > 0 && !c.Bool("shallow") {
		return fault.New(fault.WouldBeIncomplete, "To get them: aergo fetch --unshallow. To search only the others, add --shallow.",
			"%s cannot be searched, because this replica has only the headers%s", human.Plural(headers, "block"), command.ArchivesText(r.Ledger()))
	}
	if len(found) == 0 {
		a.Status = 1
		a.Say("No block and no waiting request of this replica has this text.")
	}
	shown, left := render.Truncate(&a.Printer, c.Bool("all"), found, func(jsonview.Found) bool { return false })
	a.Columns(slicesx.Map(shown, command.FoundLine))
	a.SayOmitted(left, "aergo grep TEXT --all")
	return a.Document(found)
}
