package hosting

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A team command also changes ledgers of which the client has no clone. Somebody who stops being an editor there may still be a writer, so
// their roles in the team's tables must not wait for an admin's next pull.

// endFormerEditors ends the roles in the team's tables of those whom the signed changes leave no editor. It does so for the tables whose owner
// the client can sign for, and goes on after an error.
func (d *Directory) endFormerEditors(ctx context.Context) (failed error) {
	_, hasTeam, err := d.sent.Identity(dd.TeamName)
	if err != nil || !hasTeam {
		return err
	}
	before, err := d.sent.Editors()
	if err != nil {
		return err
	}
	after, err := d.Editors()
	if err != nil {
		return err
	}

	for _, account := range before {
		if !slices.Contains(after, account) {
			failed = errors.Join(failed, d.endEditor(ctx, account))
		}
	}
	return failed
}

func (d *Directory) endEditor(ctx context.Context, account objectstore.Account) (failed error) {
	held, err := OpHoldings.Do(ctx, d.c, Holder{d.Place, account})
	if err != nil {
		return err
	}
	for _, g := range held.Revocable {
		isTeamsGrant := g.Account == account && g.Branch == string(branch.Main) && ledger.IsTeamMark(g.Role)
		if !isTeamsGrant {
			continue
		}
		if err := d.endMarkedRole(ctx, g, held.Revocable); err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s lists a former editor until its owner or an admin pulls: %w", g.Contract, err))
		}
	}
	return failed
}

// endMarkedRole revokes the role editor of a contract, if it is among the held ones. The mark comes last, so a pull completes an interrupted run.
func (d *Directory) endMarkedRole(ctx context.Context, mark ContractGrant, held []ContractGrant) error {
	owner, canSign, err := d.signerFor(mark.Owner)
	if err != nil || !canSign {
		return err
	}

	editor := mark
	editor.Role = string(dd.Editor)
	for _, g := range []ContractGrant{editor, mark} {
		if !slices.Contains(held, g) {
			continue
		}
		revocation, err := d.signRevocation(owner, g, "")
		if err != nil {
			return err
		}
		if err := d.c.Withdraw(ctx, d.Place, revocation); err != nil {
			return err
		}
	}
	return nil
}
