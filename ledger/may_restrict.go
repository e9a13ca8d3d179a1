package ledger

import (
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/objectstore"
)

// MayRestrict returns the [sqlcontract.Block.MayRestrict] for a state of the directory. Its texts become part of receipts, so they
// belong to engine 2.
func MayRestrict(state dd.State) func(objectstore.Account) (refusal string, err error) {
	return func(account objectstore.Account) (string, error) {
		if least, err := state.MinStake(); least > 0 || err != nil {
			return "read rules cannot be deployed while main has open elections, because every candidate reads all of it", err
		}
		if nominees, err := state.Nominees(); err != nil {
			return "", err
		} else if len(nominees) > 0 {
			return string(nominees[0]) + " has stood in open elections and still reads all of main, so first remove its peer and its role machine", nil
		}
		if exempt, err := state.ReadsAll(account); exempt || err != nil {
			return "", err
		}
		return "read rules restrict other accounts, so an admin or producer of main must deploy the first one of a contract", nil
	}
}
