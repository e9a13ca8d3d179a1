package templates

import (
	"embed"
	"strings"
)

// confidential has what Confidential appends to a template and to its tests.
//
//go:embed confidential
var confidential embed.FS

// closeCoin keeps the coin's public actions from telling one holder about another's coins.
var closeCoin = strings.NewReplacer(
	"ACTION balance(:holder TEXT) PUBLIC", "ACTION any_balance(:holder TEXT) PRIVATE",
	"CALL balance(", "CALL any_balance(",
	"ACTION allowed(:owner TEXT, :spender TEXT) PUBLIC", "ACTION any_allowance(:owner TEXT, :spender TEXT) PRIVATE",
	"ACTION payer(:account TEXT, :fee INTEGER) PUBLIC", "ACTION payer(:account TEXT, :fee INTEGER) ROLE (auditor)",
	"' holds ' || :has;", "' holds ' || iif(substr(:from, 1, 3) = 'ag1' AND :from <> @signer, 'too little', CAST(:has AS TEXT));",
	"anybody may release them to their holder", "their holder may release them",
	"LET :amount = (SELECT amount FROM resting", "REQUIRE :holder = @caller OR substr(:holder, 1, 3) <> 'ag1' ELSE 'only their holder can release coins';\n  LET :amount = (SELECT amount FROM resting",
)

// closeCoinTests makes the coin's tests expect that.
var closeCoinTests = strings.NewReplacer(
	"(@bob, @joe, 101) FAILS @bob || ' holds 100'", "(@bob, @joe, 101) FAILS @bob || ' holds too little'",
	"AS eve: CALL release(@bob, 1769904000000);", "AS eve: CALL release(@bob, 1769904000000) FAILS 'only their holder can release coins';\n  AS bob: CALL release(@bob, 1769904000000);",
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
		source, tests = closeCoin.Replace(source), closeCoinTests.Replace(tests)
	}
	// The new tests come first, because SplitCoin may cut off the last ones.
	return source + "\n" + string(rules), strings.Replace(tests, "\nTEST ", "\n"+string(checks)+"\nTEST ", 1), true
}
