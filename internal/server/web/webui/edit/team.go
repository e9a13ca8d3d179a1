package edit

import (
	"context"
	"crypto"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/repo"
)

// updateTeam does what the command does after a pull: it brings the keys and the tables of the team in line with the directory.
func updateTeam(_ context.Context, s *gateway.Session, _ struct{}) (signing.Change, error) {
	summary := signing.Summary{Title: "Update the team", Fields: []signing.Field{
		{"Who signs for the team", "The present devices of the admins"},
		{"What the team gets", "Each contract on main that has only tables"},
	}}

	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		var done repo.TeamUpdate
		main := Target{s, string(branch.Main)}
		warning, err := main.Write(key, func(r *repo.Repository) (err error) {
			done, err = r.UpdateTeam(ctx, key, repo.TeamOptions{})
			return err
		})
		if err != nil {
			return signing.Result{}, err
		}
		return signing.Result{Text: describeTeamUpdate(done), Warning: warning}, nil
	}
	return signing.Change{Summary: summary, Run: run}, nil
}

// describeTeamUpdate says what an update has changed. It returns "" if that is nothing.
func describeTeamUpdate(done repo.TeamUpdate) string {
	var sentences []string
	if len(done.Rekeyed) > 0 {
		sentences = append(sentences, "The present admins now sign for the team.")
	}
	if len(done.Shared) > 0 {
		sentences = append(sentences, fmt.Sprintf("Shared with the team's editors: %s.", strings.Join(done.Shared, ", ")))
	}
	if done.Queued {
		sentences = append(sentences, "This waits for the producer.")
	}
	return strings.Join(sentences, " ")
}
