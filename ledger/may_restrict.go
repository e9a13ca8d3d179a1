package ledger

import (
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/objectstore"
)

// MayRestrict returns the [sqlcontract.Block.MayRestrict] for a state of the directory. Its texts become part of receipts, so they
// belong to engine 2.
func MayRestrict(state dd.State) func(objectstore.Account) (refusal string, err error) {
	return func(account objectstore.Account) (string, error) {
		if exempt, err := state.ReadsAll(account); exempt || err != nil {
			return "", err
		}
		return "read rules restrict other accounts, so an admin or producer of main must deploy the first one of a contract", nil
	}
}
