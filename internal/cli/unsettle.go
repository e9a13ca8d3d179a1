package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// unsettle is resolve --undo and --reset: it removes choices.
func (a *app) unsettle(c *ucli.Context, r *repo.Repository) error {
	paths := c.StringSlice("undo")
	if c.Bool("reset") {
		if len(paths) > 0 {
			return usage("AG0105", "aergo resolve --reset", "--reset and --undo cannot be used together")
		}
		paths = []string{""} // any
	}
	if c.NArg() > 0 || c.Bool("ours") || c.Bool("theirs") || c.IsSet("set") || c.IsSet("set-null") {
		return usage("AG0105", "aergo resolve --undo shop.item[tea].price", "--undo and --reset cannot be combined with new choices")
	}
	total := 0
	for _, p := range paths {
		var about request.Choice
		if !c.Bool("reset") {
			var err error
			if about, err = request.ParsePath(p); err != nil {
				return err
			}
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
	if !a.json {
		a.done("%s undone.", plural(total, "choice"))
	}
	return a.openState(m)
}
