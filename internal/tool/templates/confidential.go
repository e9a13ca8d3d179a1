package templates

import (
	"embed"
	"strings"
)

// confidential has what Confidential appends to a template and to its tests.
//
//go:embed confidential
var confidential embed.FS

// closeCoin takes the coin's actions that read any holder's rows out of public reach.
var closeCoin = strings.NewReplacer(
	"ACTION balance(:holder TEXT) PUBLIC", "ACTION any_balance(:holder TEXT) PRIVATE",
	"CALL balance(", "CALL any_balance(",
	"ACTION allowed(:owner TEXT, :spender TEXT) PUBLIC", "ACTION any_allowance(:owner TEXT, :spender TEXT) PRIVATE",
	"ACTION payer(:account TEXT, :fee INTEGER) PUBLIC", "ACTION payer(:account TEXT, :fee INTEGER) ROLE (auditor)",
)

// Confidential adds read rules to the source of a template, and their tests to its tests. ok is false if the template has none. The
// rules are optional, because the accounts that they restrict can no longer clone the ledger.
func Confidential(template, source, tests string) (newSource, newTests string, ok bool) {
	rules, err1 := confidential.ReadFile("confidential/" + template + ".sql")
	checks, err2 := confidential.ReadFile("confidential/" + template + "_test.sql")
	if err1 != nil || err2 != nil {
		return source, tests, false
	}
	if template == "coin" {
		source = closeCoin.Replace(source)
	}
	// The new tests come first, because SplitCoin may cut off the last ones.
	return Latest(source) + "\n" + string(rules), strings.Replace(tests, "\nTEST ", "\n"+string(checks)+"\nTEST ", 1), true
}
