package edit

import (
	"context"
	"crypto"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

type teamInput struct {
	Invited []ledger.Invitee // they become editors when they join
}

// updateTeam does what the command does after a pull: it brings the keys and the tables of the team in line with the directory.
func updateTeam(_ context.Context, s *gateway.Session, in teamInput) (signing.Change, error) {
	summary := signing.Summary{Title: "Update the team", Fields: []signing.Field{
		{"Who signs for the team", "The present devices of the admins"},
		{"Who edits its tables", "The present editors and admins"},
	}}
	for _, invitee := range in.Invited {
		summary.Fields = append(summary.Fields, signing.Field{"Invited to edit", string(invitee.Account)})
	}

	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		var done repo.TeamUpdate
		main := Target{s, string(branch.Main)}
		warning, err := main.Write(key, func(r *repo.Repository) (err error) {
			done, err = r.UpdateTeam(ctx, key, repo.TeamOptions{Invited: in.Invited})
			return err
		})
		if err != nil {
			return signing.Result{}, err
		}
		return signing.Result{Text: describeTeamUpdate(s.View.Ledger(), done), Warning: warning}, nil
	}
	return signing.Change{Summary: summary, Run: run}, nil
}

// describeTeamUpdate says what an update has changed, and what it has left to others. It returns "" if there is neither.
func describeTeamUpdate(l *ledger.Ledger, done repo.TeamUpdate) string {
	var sentences []string
	if len(done.Rekeyed) > 0 {
		sentences = append(sentences, "The present admins now sign for the team.")
	}
	if len(done.Shared) > 0 {
		sentences = append(sentences, fmt.Sprintf("Shared with the team's editors: %s.", strings.Join(done.Shared, ", ")))
	}
	if len(done.Updated) > 0 {
		sentences = append(sentences, fmt.Sprintf("Updated who edits %s.", strings.Join(done.Updated, ", ")))
	}
	if done.Queued {
		sentences = append(sentences, "This waits for the producer.")
	}

	for _, t := range done.Waiting {
		if !t.AwaitsGrants() {
			continue
		}
		sentences = append(sentences, fmt.Sprintf("Who edits %s changes only when %s updates the team on the page People, or pulls.", t.Name, l.Approver(t.Owner)))
	}
	for _, t := range done.Unshared {
		sentences = append(sentences, fmt.Sprintf("%s is not shared with the editors until %s runs: aergo share %[1]s.", t.Name, l.Approver(t.Owner)))
	}
	return strings.Join(sentences, " ")
}
