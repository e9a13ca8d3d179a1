package importer

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// unit gives the comment that marks a column whose INTEGERs count units of 10^-scale.
func unit(scale int) string { return "in 1/1" + strings.Repeat("0", scale) }

var (
	// marked finds such a comment. A name of the file, which comes before it in quotes, does not count.
	marked     = lazyregexp.New(`--.*in 1/1(0+)[^"]*$`)
	nextCreate = lazyregexp.New(`(?i)\n\s*CREATE\s`)
)

// scaleIn reads the scale of a column from its line in a text that begins with the CREATE of its table.
func scaleIn(sql, column string) int {
	table := nextCreate().Split(sql, 2)[0]
	declared := regexp.MustCompile(`(?im)^\s*"?` + regexp.QuoteMeta(column) + `"?\s.*$`).FindString(table)
	if found := marked().FindStringSubmatch(declared); found != nil {
		return len(found[1])
	}
	return 0
}

// Scale gives the number of decimals that the INTEGERs of a column stand for: 2 if its comment says "in 1/100".
func Scale(c *sqlcontract.Contract, t *sqlcontract.Table, column string) int {
	return scaleIn(strings.SplitN(c.Source, "\n", t.Line)[t.Line-1], column)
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
