package server

import (
	"crypto"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

// holders are the branches whose heads still have an erased value.
type holders struct {
	Here   []string `json:"staying_on,omitempty"`
	Origin []string `json:"staying_on_origin,omitempty"`
}

// holdersOf finds the branches that keep a value of an erasure. With askOrigin it also looks at the heads of the origin, which may
// have branches that were deleted here.
func holdersOf(a *command.Context, r *repo.Repository, e change.Erasure, askOrigin bool) (h holders, err error) {
	branches, err := r.Ledger().Branches()
	if err != nil {
		return h, err
	}
	for _, b := range branches {
		held, err := e.HeldAt(r.Ledger(), b.Head)
		if err != nil {
			return h, err
		}
		if held {
			h.Here = append(h.Here, b.Name)
		}
	}
	if !askOrigin || !places.HasServer(a) {
		return h, nil
	}

	var there repo.Fetched
	err = hosts.WithOrigin(a, func(_ crypto.Signer, to repo.Target, o repo.FetchOptions) (err error) {
		there, err = r.Fetch(a.Ctx, to, o)
		return err
	})
	if err != nil {
		return h, err
	}
	for _, b := range there.Branches {
		arrived, err := r.Ledger().History().Whole(b.SourceHead())
		if err != nil {
			return h, err
		}
		if !arrived {
			a.Note("Branch %s of the origin cannot be fetched, and may still have the data.", human.Clean(b.Name))
			continue
		}
		held, err := e.HeldAt(r.Ledger(), b.SourceHead())
		if err != nil {
			return h, err
		}
		if held {
			h.Origin = append(h.Origin, b.Name)
		}
	}
	slices.Sort(h.Origin)
	return h, nil
}

func sayHolders(a *command.Context, r *repo.Repository, h holders) {
	onlyCurrent := slices.Equal(h.Here, []string{r.Ledger().Current()})
	if len(h.Here) > 0 && !onlyCurrent {
		a.Say("Branches that still have the data here: %s.", human.Clean(strings.Join(h.Here, ", ")))
	}
	if len(h.Origin) == 0 {
		return
	}
	a.Say("Branches that still have the data on the origin: %s.", human.Clean(strings.Join(h.Origin, ", ")))
	if !slices.Equal(h.Origin, []string{"main"}) {
		a.Say("  To delete an unregistered branch there: aergo push origin :NAME")
	}
}
