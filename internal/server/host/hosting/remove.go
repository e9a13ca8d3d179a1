package hosting

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// Removal is what a removal has ended in one ledger, or in the organisation.
type Removal struct {
	Place      string   `json:"place"`
	Roles      []Role   `json:"roles"`
	Tokens     []string `json:"tokens"`     // whose secrets the person knew
	Invitation bool     `json:"invitation"` // that was not used yet
	Public     bool     `json:"public"`     // everybody can still read the ledger

	ContractRoles []jsonview.ContractRole `json:"contract_roles,omitempty"`
	Ownership     bool                    `json:"ownership,omitempty"` // the team holds the account of the ledger's owner now
	Contracts     []string                `json:"contracts,omitempty"` // that the team owns now
	Work                                  // of the person, which stays unmerged
	Remaining     []string                `json:"remaining,omitempty"` // sentences about what the removal could not end
}

func (r Removal) isEmpty() bool {
	return !r.Invitation && len(r.Roles)+len(r.Tokens)+len(r.ContractRoles)+len(r.Contracts)+len(r.Remaining) == 0
}

// Consequences are the effects of a removal that a new invitation does not undo.
type Consequences struct {
	HandsOver bool     // the client removes itself or the owner of a ledger
	Tokens    []string // that are revoked, each as "NAME of LEDGER"
}

func (c *Consequences) add(plan *ledgerRemoval) {
	c.HandsOver = c.HandsOver || plan.access.Owner || plan.isOwnLeaving()
	for _, name := range plan.result.Tokens {
		c.Tokens = append(c.Tokens, name+" of "+plan.d.Place)
	}
}

// ErrUnsigned is the error of a key that signs later, as that of a browser does. The method has changed nothing that it cannot repeat.
var ErrUnsigned = errors.New("the signature has not arrived yet")

// Remove ends all access of a person to the ledgers of an owner, and hands what they own to the team. It does all that it can, and the error
// names each ledger in which access may remain. But if the person owns a ledger and cannot be removed from it, nothing changes.
//
// confirm is called before anything is sent.
func (c *Client) Remove(ctx context.Context, owner, who string, confirm func(Consequences) error) (done []Removal, err error) {
	var plans []*ledgerRemoval
	var staysOwner bool
	var consequences Consequences
	list, failed := c.eachAccess(ctx, owner, who, func(d *Directory, a Access) error {
		plan := &ledgerRemoval{d: d, who: who, access: a}
		err := plan.sign(ctx)
		plans = append(plans, plan)
		staysOwner = staysOwner || a.Owner && err != nil
		if err == nil {
			consequences.add(plan)
		}
		if IsOrg(d.Place) && !a.Owner && fault.Is(err, fault.PermissionDenied) {
			next := "An admin of the organisation can end the membership: aergo remove " + who
			return fault.New(fault.PermissionDenied, next, "%s is still a member of the organisation: %w", who, err)
		}
		return err
	})
	if errors.Is(failed, ErrUnsigned) {
		return nil, failed
	}
	if staysOwner {
		return nil, refuseRemoval(ctx, who, plans, failed)
	}
	if err := confirm(consequences); err != nil {
		return nil, err
	}

	for _, plan := range orgLast(plans) {
		if err := plan.send(ctx); err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", plan.d.Place, err))
		}
	}
	for _, plan := range plans {
		if plan.isDone && !plan.result.isEmpty() {
			done = append(done, plan.result)
		}
	}

	failed = errors.Join(failed, unreadable(list), c.SkippedError())
	if failed == nil && len(done) == 0 {
		failed = fault.New(fault.NoSuchEntry, "To list the people: aergo team", "%s has no access to a ledger of %s that you can read", who, owner)
	}
	return done, failed
}

// orgLast puts the organisation after its ledgers, so that an interrupted removal leaves the person visible in it.
func orgLast(plans []*ledgerRemoval) []*ledgerRemoval {
	i := slices.IndexFunc(plans, func(r *ledgerRemoval) bool { return IsOrg(r.d.Place) })
	if i < 0 {
		return plans
	}
	return slices.Concat(plans[:i], plans[i+1:], plans[i:i+1])
}

// refuseRemoval keeps the client's signatures for the next admin, and returns the error for a removal that has changed nothing.
func refuseRemoval(ctx context.Context, who string, plans []*ledgerRemoval, why error) error {
	for _, plan := range plans {
		plan.unfinished = append(plan.unfinished, plan.completed...) // otherwise two admins could each lose the consent that the other needs
		if len(plan.unfinished) == 0 {
			continue
		}
		if err := plan.storeUnfinished(ctx); err != nil {
			return fmt.Errorf("%s: %w", plan.d.Place, err)
		}
	}
	first := fault.Of(why)
	if first == nil {
		return why
	}
	return fault.New(first.ID, first.Next, "%s is not removed, and keeps all access.\n%v", who, why)
}
