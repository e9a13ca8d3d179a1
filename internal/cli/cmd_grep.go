package cli

import (
	"bytes"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func (a *app) grepCommand() *ucli.Command {
	return &ucli.Command{
		Name: "grep", Usage: "search the whole history for a value", ArgsUsage: "TEXT", Category: "history",
		Flags: []ucli.Flag{flags.All()}, Action: a.inRepo(a.grep),
	}
}

// foundJSON says where a value is.
type foundJSON struct {
	Place       string `json:"place"` // arguments, result, row, key, statement, source, message or request
	Block       string `json:"block,omitempty"`
	Transaction string `json:"transaction,omitempty"`
	Row         string `json:"row,omitempty"`
}

func (a *app) grep(c *ucli.Context, r *repo.Repository) error {
	text := strings.ToLower(c.Args().First())
	if text == "" {
		return fault.New(fault.InvalidArgument, "aergo grep TEXT", "the text to search for is empty")
	}
	var values []ledger.Value
	headers, err := r.Ledger().EachValue(a.ctx, func(v ledger.Value) {
		if strings.Contains(strings.ToLower(v.Text), text) {
			v.Text = ""
			values = append(values, v)
		}
	})
	if err != nil {
		return err
	}
	found := a.places(r, values)
	err = request.Each(r.Ledger(), func(id objectstore.Hash, data []byte) error {
		if bytes.Contains(bytes.ToLower(data), []byte(text)) {
			found = append(found, foundJSON{Place: "request", Transaction: jsonview.ID(id)})
		}
		return nil
	})
	if err != nil {
		return err
	}
	if headers > 0 {
		a.Note("This replica has only the headers of %s, which were not searched.", human.Plural(headers, "block"))
	}
	if len(found) == 0 {
		a.status = 1
		a.Say("No block and no waiting request of this replica has this text.")
	}
	shown, left := render.Truncate(&a.Printer, c.Bool("all"), found, func(foundJSON) bool { return false })
	a.Columns(slicesx.Map(shown, foundJSON.line))
	a.SayOmitted(left, "aergo grep TEXT --all")
	return a.document(found)
}

// places describes where values are, each place once.
func (a *app) places(r *repo.Repository, values []ledger.Value) []foundJSON {
	found, seen := []foundJSON{}, map[foundJSON]bool{}
	for _, v := range values {
		f := foundJSON{Place: string(v.Place), Transaction: jsonview.ID(v.Transaction)}
		if v.Row.Key != nil {
			f.Transaction, f.Row = "", r.Ledger().RowName(v.Block, v.Row)
		} else if v.Transaction.IsZero() {
			f.Block = jsonview.ID(v.Block)
		}
		if !seen[f] {
			seen[f], f.Block = true, jsonview.ID(v.Block)
			found = append(found, f)
		}
	}
	return found
}

func (f foundJSON) line() []string {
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
