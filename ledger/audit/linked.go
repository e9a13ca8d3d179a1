package audit

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// otherSQLite tells whether this program has another SQLite than engine 1, and so cannot recompute gas.
func otherSQLite() bool { return sqlcontract.CheckSQLite() != nil }

// undecided returns the error for a block whose execution has failed with err. With another SQLite an honest block can fail, too,
// for example if it depends on the order of rows. Then the block is still not accepted, but the error accuses nobody.
func undecided(b branch.Block, err error) error {
	other := fault.Shown(sqlcontract.CheckSQLite())
	if err == nil || other == nil || fault.IsLocalFailure(err) {
		return err
	}
	return fault.Mark(fmt.Errorf("block %s was not checked: its results differ here, but %s, and may compute other rows", b.ID.Short(), other.What),
		fault.UnverifiableWithThisSQLite, other.Next+" To replicate the ledger without executing it, add --verify state to aergo clone or aergo fetch.")
}
