package daemon

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/peers/witness"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// stamp is the program of a hook that stamps, see hook.Runner.Stamp.
func (l *hookLedger) stamp(ctx context.Context, h hook.Hook, via *http.Transport) ([]json.RawMessage, error) {
	var at witness.Remote
	if err := json.Unmarshal(h.Witness, &at); err != nil {
		return nil, fmt.Errorf("reading the witness of hook %s: %w", h.Name, err)
	}
	account := objectstore.Account(h.Account)
	w, err1 := at.Open(via)
	waiting, err2 := l.Waiting(ctx, h.Branch)
	if err := cmp.Or(err1, err2, gateway.CheckBan(l.Dir(), account)); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(waiting, func(a repo.Answer) bool { return a.Summary.Account == account }) {
		return nil, fmt.Errorf("the last stamp still waits for a block of %s", h.Branch)
	}
	taken, err := witness.Take(ctx, l.As(account), l.served.Producer, h.Branch, w)
	if err != nil || !taken.New {
		return nil, err
	}
	call, err := witness.Store(h.Branch, taken.Stamp)
	if err != nil {
		return nil, err
	}
	line, err := json.Marshal(map[string]any{"call": witness.StoreAction, "args": jsonview.Cells(call.Args)})
	return []json.RawMessage{line}, err
}
