package vcs

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/copies"
	"github.com/aergo-git/aergo-git/internal/cli/shared/linking"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

type statusJSON struct {
	jsonview.Status
	Transfers []bridge.Transfer          `json:"transfers,omitempty"` // see linkStatus
	Problems  []health.Problem           `json:"problems,omitempty"`  // background work that fails
	Copies    []copies.WorkingCopyStatus `json:"working_copies,omitempty"`
	Archives  []string                   `json:"archives,omitempty"`       // where this replica or its peers have moved old blocks
	Careful   bool                       `json:"careful_merges,omitempty"` // the setting merge.careful
	Remote    *remoteStatus              `json:"remote,omitempty"`
	absence
}

// The most transfers that status shows for a coin and link: of those that are on their way, and of the others.
const mostSent, mostSettled = 10, 3

// linkStatus returns the links of the current branch, and the newest transfers of an account over them.
func linkStatus(a *command.Context, r *repo.Repository, s repo.Status, account objectstore.Account) (links []bridge.Link, all []bridge.Transfer, err error) {
	if s.Shallow != nil && (s.Shallow.NoState || s.Shallow.Contract != "") {
		return nil, nil, nil
	}
	here := bridge.Side{Repository: r}
	if links, err = here.Links(a.Ctx); err != nil {
		return nil, nil, err
	}
	for _, l := range links {
		coins, err := here.Coins(l)
		if err != nil {
			return nil, nil, err
		}
		for _, coin := range coins {
			for open, most := range []int{mostSettled, mostSent} {
				list, err := here.Transfers(a.Ctx, coin, "sender = ? AND ledger = ? AND (state = ?) = ? ORDER BY deadline DESC LIMIT ?", string(account), l.Ledger, bridge.Sent, open, most)
				if err != nil {
					return nil, nil, err
				}
				slices.Reverse(list)
				all = append(all, list...)
			}
		}
	}
	return links, all, nil
}

// linkLines returns the lines of status about links.
func linkLines(a *command.Context, links []bridge.Link, transfers []bridge.Transfer) (lines [][]string) {
	for _, l := range links {
		text := fmt.Sprintf("%s  ledger %.7s", l.Name, l.Ledger)
		if l.Frozen != "" {
			text += "  " + a.Paint("33", "!") + " frozen, because " + human.Clean(l.Frozen)
		}
		lines = append(lines, []string{"  link", text})
		for _, t := range transfers {
			if t.Ledger == l.Ledger {
				lines = append(lines, []string{"  transfer", linking.TransferText(a, t, "to "+l.Name+":")})
			}
		}
	}
	return lines
}
