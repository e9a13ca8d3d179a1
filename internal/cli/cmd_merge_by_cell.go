package cli

import (
	"cmp"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/repo"
)

// endMerge is merge --abort and --continue.
func endMerge(a *app, c *ucli.Context) error {
	for _, flag := range []string{"automatic", "consistent", "disclose", "dry-run", "no-ff", "strict", "ff-only", "squash", "all-or-nothing", "careful", "allow-changed"} {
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
	target := repo.MergeOptions{Into: cmp.Or(into, r.Ledger().Current())}
	byHost := asksHost(a) && a.decides(target.Into)
	if byHost && !produces(r, a.account(), target.Into) {
		return a.mergeOnHost("", target, nil)
	}
	if a.request != nil && !byHost { // the request closes the open merge, as a merge block does
		if err := a.ask(r, repo.Merge{MergeOptions: target}); err != nil {
			return err
		}
		return r.AbortMerge(into)
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	m, err := r.Settle(a.ctx, key, into)
	if fault.Is(err, fault.NotProducer) && a.hosted() {
		return a.mergeOnHost("", target, err)
	}
	if err != nil {
		return a.askProducer(err, "merge --continue")
	}
	return a.settled(r, m, into)
}
