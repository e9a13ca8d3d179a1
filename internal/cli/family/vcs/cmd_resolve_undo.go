package vcs

import (
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// undoResolve is resolve --undo: it removes choices.
func undoResolve(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if c.NArg() > 0 || c.Bool("ours") || c.Bool("theirs") || c.IsSet("set") || c.IsSet("set-null") || c.IsSet("leave-out") || c.IsSet("accept") {
		return fault.New(fault.InvalidChoice, "aergo resolve --undo shop.item[tea].price", "--undo cannot be combined with new choices")
	}
	total := 0
	for _, p := range c.StringSlice("undo") {
		n, err := undoChoices(r, c.String("into"), p)
		if err != nil {
			return err
		}
		total += n
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	m, err := r.Conflicts(listingContext(a), key, c.String("into"))
	if err != nil {
		return err
	}
	a.Done("%s undone.", human.Plural(total, "choice"))
	return openState(a, m, a.Merges().Between(m).ConflictLines)
}

// undoChoices removes the choices for a path, or else the choice for the transaction whose id begins like that.
func undoChoices(r *repo.Repository, into, path string) (int, error) {
	full, err := fullPath(r, into, path)
	if err != nil {
		return 0, err
	}
	about, err := request.ParsePath(full)
	if err != nil {
		return 0, err
	}
	n, err := r.Unsettle(into, about)
	if mayBeID := path != "" && strings.Trim(path, "0123456789abcdef") == ""; mayBeID && fault.Is(err, fault.NoSuchConflict) {
		return r.Unsettle(into, request.Choice{Transaction: path})
	}
	return n, err
}
