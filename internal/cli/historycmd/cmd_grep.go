package historycmd

import (
	"bytes"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// GrepCommand returns aergo grep.
func (a Env) GrepCommand() *ucli.Command {
	return &ucli.Command{
		Name: "grep", Usage: "search the whole history for a value", ArgsUsage: "TEXT", Category: "history",
		Flags: []ucli.Flag{flags.All()}, Action: a.InRepo(a.grep),
	}
}

func (a Env) grep(c *ucli.Context, r *repo.Repository) error {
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
	if headers > 0 {
		a.Note("This replica has only the headers of %s, which were not searched%s.", human.Plural(headers, "block"), ArchivesText(r.Ledger()))
	}
	if len(found) == 0 {
		*a.Status = 1
		a.Say("No block and no waiting request of this replica has this text.")
	}
	shown, left := render.Truncate(a.Printer, c.Bool("all"), found, func(jsonview.Found) bool { return false })
	a.Columns(slicesx.Map(shown, FoundLine))
	a.SayOmitted(left, "aergo grep TEXT --all")
	return a.Document(found)
}

func FoundLine(f jsonview.Found) []string {
	short := func(id string) string { return id[:min(len(id), 7)] }
	switch {
	case f.Row != "":
		return []string{"  " + f.Place, human.Clean(f.Row), "block " + short(f.Block)}
	case f.Block == "":
		return []string{"  " + f.Place, short(f.Transaction)}
	case f.Transaction == "":
		return []string{"  " + f.Place, "of a merge", "block " + short(f.Block)}
	}
	return []string{"  " + f.Place, "of transaction " + short(f.Transaction), "block " + short(f.Block)}
}

// ArchivesText names the known archives in parentheses, for a note about missing blocks. It is empty if there are none.
func ArchivesText(l *ledger.Ledger) string {
	list, _ := l.History().Archives() // after an error the hint is left out
	if len(list) == 0 {
		return ""
	}
	return " (archived in " + strings.Join(branch.PlacesOf(list), ", ") + ")"
}
