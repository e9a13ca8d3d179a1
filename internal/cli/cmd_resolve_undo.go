package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// unsettle is resolve --undo: it removes choices.
func (a *app) unsettle(c *ucli.Context, r *repo.Repository) error {
	if c.NArg() > 0 || c.Bool("ours") || c.Bool("theirs") || c.IsSet("set") || c.IsSet("set-null") {
		return fault.New(fault.InvalidChoice, "aergo resolve --undo shop.item[tea].price", "--undo cannot be combined with new choices")
	}
	total := 0
	for _, p := range c.StringSlice("undo") {
		about, err := request.ParsePath(p)
		if err != nil {
			return err
		}
		n, err := r.Unsettle(c.String("into"), about)
		if err != nil {
			return err
		}
		total += n
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	m, err := r.Conflicts(a.ctx, key, c.String("into"))
	if err != nil {
		return err
	}
	a.Done("%s undone.", human.Plural(total, "choice"))
	return a.openState(m, a.merges().ConflictLines)
}
