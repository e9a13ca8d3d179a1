// Package templates has the contracts that aergo contract new writes.
package templates

import (
	"embed"
	"strings"
)

// Files has each contract as NAME.sql, and its test as NAME_test.sql.
//
//go:embed *.sql
var Files embed.FS

// Names lists the templates. The first is the default.
var Names = [...]string{"shop", "bank", "coin", "vote", "supply", "registry", "partners", "feed", "swap", "names", "market", "horde", "invoices"}

// Latest returns the source of a template in the latest dialect. A template that needs nothing of dialect 2 is stored in dialect 1,
// so that it also runs on a ledger of engine 1.
func Latest(source string) string {
	return strings.Replace(source, "\nDIALECT 1;", "\nDIALECT 2;", 1)
}

// Coin is the source of the template coin.
//
//go:embed coin.sql
var Coin string
