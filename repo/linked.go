package repo

import (
	"fmt"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// mayMakeBlocks fails if other programs would reject the blocks of this one.
func mayMakeBlocks() error {
	if err := sqlcontract.CheckSQLite(); err != nil {
		return fmt.Errorf("no block was made: %w", err)
	}
	return nil
}
