package repo

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Alter runs CREATE, ALTER and DROP statements on one contract as one deploy, so that all of them take effect or none. The result is
// empty if they change nothing. It is brief, see [DeployOptions].
func (r *Repository) Alter(ctx context.Context, key crypto.Signer, branch string, statements ...string) (Result, error) {
	r = r.live()
	if err := r.admitWrite(ctx, &branch); err != nil {
		return Result{}, err
	}

	for overtaken := int64(-1); ; {
		present, err := r.Present(ctx, branch)
		if err != nil {
			return Result{}, err
		}
		d, err := present.ledger.Alter(branch, sqlcontract.Draft{}, statements...)
		if err != nil || d.Contract == "" {
			return Result{}, err
		}
		if c, _, err := present.ledger.Contract(branch, d.Contract); err == nil && c.Source == d.Source {
			return Result{}, nil // IF NOT EXISTS
		}
		source, err := r.ledger.SourceToDeploy(d)
		if err != nil {
			return Result{}, err
		}
		res, err := r.Deploy(ctx, key, branch, d.Contract, source, DeployOptions{Replaces: &d.Replaces, Brief: true})
		if !fault.Is(err, fault.DeployOutdated) || d.Replaces == overtaken {
			return res, err
		}
		overtaken = d.Replaces // another deploy came first, so apply the statements to its version
	}
}

// checkReplaced refuses a deploy that would replace another version than its options name. active is nil if there is no version.
func checkReplaced(contract string, active *sqlcontract.Replaced, opts []DeployOptions) error {
	var version int64
	if active != nil {
		version = active.Version
	}
	for _, o := range opts {
		if o.Replaces != nil && *o.Replaces != version {
			return fault.New(fault.DeployOutdated, "Run the statement again.", "%s@%d was deployed in the meantime, and this deploy would undo it", contract, version)
		}
	}
	return nil
}
