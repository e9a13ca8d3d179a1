package importer

import (
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Scale gives the number of decimals that the INTEGERs of a column stand for: 2 if its comment says "in 1/100".
func Scale(c *sqlcontract.Contract, t *sqlcontract.Table, column string) int {
	return aergosql.UnitsOf(c.Source).Scale(t.Name, column)
}

// Decimal writes a stored INTEGER as the number that an import would read for it: 1250 with scale 2 is 12.50.
func Decimal(n int64, scale int) string {
	digits, negative := strings.CutPrefix(strconv.FormatInt(n, 10), "-")
	digits = strings.Repeat("0", max(0, scale+1-len(digits))) + digits
	point := len(digits) - scale
	if digits = digits[:point] + "." + digits[point:]; negative {
		return "-" + digits
	}
	return digits
}
