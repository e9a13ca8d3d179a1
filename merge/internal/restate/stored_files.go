package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Both sides store a new version of /deal.txt, and somebody chooses that of the source. Its call of put names the version that it has
// replaced, so it fails here. The signer calls put again, and names the version that the target has. SQL would skip the checks of the
// action, such as that no file has the path of a folder, and all that the owner of the contract has added to them.

// runFileCalls makes the changes of stored files with the actions of their contract.
func (r *Restater) runFileCalls(step *incoming.Step, changes []sqlcontract.RowChange) (attempt, error) {
	var removals, puts []sqlcontract.Request
	for _, change := range changes {
		request, isFile, err := r.fileCall(step, change)
		switch {
		case err != nil:
			return attempt{}, err
		case !isFile: // the action writes that row too
		case len(change.New) == 0:
			removals = append(removals, request)
		default:
			puts = append(puts, request)
		}
	}
	requests := slices.Concat(removals, puts) // a file may take the place of a folder
	if len(requests) == 0 {
		return attempt{failure: cannotWrite("it changes no file here, and only its action may write its other rows")}, nil
	}

	if !step.Restores && r.adoptions[step.ID] == nil {
		failure, err := r.tryAsAuthor(step, requests[0])
		if err != nil || failure.Code != "" {
			return attempt{failure: failure}, err
		}
	}
	return r.runAttempt(requests)
}

// fileCall returns the call that makes a change. isFile is false if the row belongs to another table than that of the files.
func (r *Restater) fileCall(step *incoming.Step, change sqlcontract.RowChange) (_ sqlcontract.Request, isFile bool, err error) {
	contract, name, key, err := sqlcontract.RowKey(change.Key)
	if err != nil || contract != verdict.FilesContract || name != verdict.FilesTable {
		return sqlcontract.Request{}, false, err
	}
	table, old, new, err := tablerow.DecodeChange(r.session, change)
	if err != nil || table == nil {
		return sqlcontract.Request{}, false, err
	}
	version := slices.Index(table.Names(table.Values), "version")
	if version < 0 {
		return sqlcontract.Request{}, false, nil
	}

	action, args := "remove", map[string]any{"path": key[0]}
	if old != nil {
		args["was"] = old[version]
	}
	if new != nil {
		action, args["version"] = "put", new[version]
	}
	request, err := r.request(step, sqlcontract.KindCall, action, args)
	return request, true, err
}

// tryAsAuthor returns the failure of a request if the author of a step made it. The signer must not bring a file that its author may
// not store here.
func (r *Restater) tryAsAuthor(step *incoming.Step, request sqlcontract.Request) (failure sqlcontract.Receipt, err error) {
	request.Account, request.ProposedTo, request.Owners = step.Header.Account, step.Header.ProposedTo(), step.Header.Owners
	_, failure, err = r.tryUnsigned(request)
	return failure, err
}

// closeEqualFiles ends the conflict about an earlier version of a file if a step stores the version that the target has.
func (r *Restater) closeEqualFiles(step *incoming.Step, effect *effects.Effect) error {
	if step.Class != incoming.StoredFile || len(effect.Rows) > 0 {
		return nil
	}
	changes, err := step.Changes()
	if err != nil {
		return err
	}
	for _, change := range changes {
		r.closeCollisions(change.Key)
	}
	return nil
}
