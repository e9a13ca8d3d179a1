package audit

import (
	"fmt"
	"os"
	"strconv"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// marginVariable names the environment variable that replaces usualMargin. See sqlcontract.Block.Margin.
const (
	marginVariable = "AERGO_WORK_MARGIN"
	usualMargin    = 16
)

// workMargin returns the factor by which a transaction may exceed its declared work when it is verified.
func workMargin() (uint64, error) {
	text := os.Getenv(marginVariable)
	if text == "" {
		return usualMargin, nil
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil || n == 0 || n > sqlcontract.MaxMargin {
		return 0, fault.Mark(fmt.Errorf("%s is %q, which is not a number from 1 to %d", marginVariable, text, sqlcontract.MaxMargin),
			fault.InvalidValue, "Set it to a number such as 100, or remove it.")
	}
	return n, nil
}

// otherSQLite tells whether this program cannot recompute the gas of a block, because it has another SQLite than the block's engine.
func otherSQLite(b branch.Block) bool { return b.Engine == 1 && sqlcontract.CheckSQLite() != nil }

const withoutExecuting = "To replicate the ledger without executing it, add --verify state to aergo clone or aergo fetch."

// undecided returns the error for a block whose execution in a session has failed with err. With another SQLite than that of
// dialect 1 an honest block can fail, too, for example if it depends on the order of rows. Then the block is still not accepted,
// but the error accuses nobody. The same holds for the formulas of a plain database, whichever SQLite this program has.
func undecided(b branch.Block, s *sqlcontract.Session, err error) error {
	if err == nil || fault.IsLocalFailure(err) {
		return err
	}
	if s.DependsOnSQLite() {
		return fault.Mark(fmt.Errorf("block %s was not checked: its results differ here, but it writes a plain database whose schema another SQLite may evaluate differently (%s)", b.ID.Short(), err.Error()),
			fault.UnverifiableWithThisSQLite, "Check it with the build of aergo that its producer uses. "+withoutExecuting)
	}

	other := fault.Shown(sqlcontract.CheckSQLite())
	if other == nil || !s.DependsOnPlan() && !fault.Is(err, fault.ContractTooLarge) {
		return err
	}
	return fault.Mark(fmt.Errorf("block %s was not checked: its results differ here, but %s, and may compute other rows", b.ID.Short(), other.What),
		fault.UnverifiableWithThisSQLite, other.Next+" "+withoutExecuting)
}
