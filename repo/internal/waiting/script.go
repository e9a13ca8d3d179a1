package waiting

import (
	"maps"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// UnitsOf returns a step for each list of transactions.
func UnitsOf(lists [][]sqlcontract.Transaction) []request.Step {
	return slicesx.Map(lists, func(members []sqlcontract.Transaction) request.Step {
		return request.Step{ID: members[len(members)-1].ID(), Transactions: members, IsUnit: true}
	})
}

// DecidedBy returns the ids of the transactions that a script includes, restates or leaves out by choice.
func DecidedBy(script merge.Script) map[objectstore.Hash]bool {
	isDecided := map[objectstore.Hash]bool{}
	for _, step := range script.Steps {
		isDecided[step.Transaction.ID()] = step.Included || step.IsSettled()
	}
	return isDecided
}

// WithRequestsAtOriginals moves the requests for other contracts to the steps that they restate. A script adds the merged version of a plain
// database to its last step, whatever that is, and the two must not share their fate.
func WithRequestsAtOriginals(steps []merge.ScriptStep) []merge.ScriptStep {
	moved := slices.Clone(steps)
	positions := map[objectstore.Hash]int{}
	for i, step := range steps {
		positions[step.Transaction.ID()] = i
		moved[i].Requests = nil
		for _, q := range step.Requests {
			at := i
			if q.Restates != nil && q.Contract != step.Transaction.Header().Contract {
				if original, isKnown := positions[q.Restates.Transaction]; isKnown {
					at = original
				}
			}
			moved[at].Requests = append(moved[at].Requests, q)
		}
	}
	return moved
}

// RequestOf returns what the signer of a call or a deploy has asked for. It keeps the salt, so that only one of the two can ever run.
func RequestOf(t sqlcontract.VerifiedTransaction) (q sqlcontract.Request, err error) {
	h := t.Header()
	q = sqlcontract.Request{
		Kind: h.Kind, Contract: h.Contract, Action: h.Action, Args: maps.Clone(t.Arguments()), Preconditions: h.Preconditions,
		Salt: h.Salt, Keyed: h.Keyed, Created: time.UnixMilli(h.Created), Expiry: time.UnixMilli(h.Expiry),
		GasLimit: h.GasLimit, Message: h.Message(), Reverts: h.TakenBack(), Undoes: h.Undoes(), Claims: claims.Of(h.Extensions),
	}
	if h.Kind == sqlcontract.KindDeploy { // the merged source may be longer, and its migration may meet more rows
		q.GasLimit = sqlcontract.MaxGas
	}
	if h.HasReservation() {
		q.Reservation, err = h.Reservation()
	}
	return q, err
}

// ReplacesActive reports whether a deploy was signed for the first of some versions, or for no version if there is none.
func ReplacesActive(deploy sqlcontract.Header, versions []sqlcontract.ContractVersion) bool {
	if deploy.Replaces == nil || len(versions) == 0 {
		return deploy.Replaces == nil && len(versions) == 0
	}
	return deploy.Replaces.Version == versions[0].Number && deploy.Replaces.Code == versions[0].Code
}
