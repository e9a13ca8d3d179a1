package repo_test

import (
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// This file has all that TestATeamsWeek needs beyond the API of release 1.0. With other bodies here, the test runs on that release.

func updating() repo.MergeOptions       { return repo.MergeOptions{Update: true} }
func updates(o repo.MergeOptions) bool  { return o.Update }
func restarted(m repo.MergeResult) bool { return m.Restarted }
func lostEffect(v ledger.Verdict) bool  { return v.NoEffect }
func isErased(err error) bool           { return errors.Is(err, wire.ErrErased) }

// foundIn searches a replica for a text. If held is set, the head of a branch still has the row, so rows do not count.
func foundIn(s *story, text string, held bool) (found bool) {
	_, err := s.Ledger().EachValue(ctx, func(v ledger.Value) {
		found = found || strings.Contains(v.Text, text) && !(held && v.Place == ledger.InRow)
	})
	if err != nil {
		s.Fatal(err)
	}
	return found
}
