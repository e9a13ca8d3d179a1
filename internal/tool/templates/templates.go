// Package templates has the contracts that aergo contract new writes.
package templates

import "embed"

// Files has each contract as NAME.sql, and its test as NAME_test.sql.
//
//go:embed *.sql
var Files embed.FS

// Names lists the templates. The first is the default.
var Names = [...]string{"shop", "bank", "coin", "vote", "supply", "registry", "partners", "feed", "swap", "names", "market", "horde", "invoices"}

// Coin is the source of the template coin.
//
//go:embed coin.sql
var Coin string
