package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/repo"
)

// TestNoCallWithAMistypedAccount: every way to sign or try a call refuses an account with a wrong checksum.
func TestNoCallWithAMistypedAccount(t *testing.T) {
	s := begin(t, fixed(106))
	s.deploy("", "bank", bank+"CREATE ACTION has(:id TEXT) PUBLIC READONLY RETURNS (n INTEGER) AS BEGIN RETURN (SELECT count(*) FROM account WHERE id = :id); END;")
	good := accountOf("bob")
	bad := good[:10] + good[11:]
	call := func(action string, id any) repo.Call {
		c := repo.Call{Contract: "bank", Action: action, Args: args{"id": id}}
		if action == "open" {
			c.Args["balance"] = 1
		}
		return c
	}
	head := mustBlock(s, "main").ID
	for way, err := range map[string]error{
		"Call":                  second(s.Call(ctx, s.key, call("open", string(bad)))),
		"Call with an Account":  second(s.Call(ctx, s.key, call("open", bad))),
		"Ask":                   second(s.Ask(ctx, s.key, call("open", bad), "")),
		"CallReadOnly":          second(s.CallReadOnly(ctx, "", good, call("has", bad))),
		"CALL":                  second(s.Exec(ctx, s.key, "", "CALL bank.open(?, 1)", string(bad))),
		"CALL in a transaction": second(sure(s.Begin("", accountOf("alice"))).Query(ctx, s.Repository, "CALL bank.open(?, 1)", string(bad))),
	} {
		if code(err) != "AG0403" {
			t.Errorf("%s: %v", way, err)
		}
	}
	if mustBlock(s, "main").ID != head {
		t.Fatal("a block was made")
	}
	sure(s.Call(ctx, s.key, call("open", good)))
	// The owner can still name such a text, to repair a row.
	sure(s.Exec(ctx, s.key, "", "DELETE FROM bank.account WHERE id = ?", string(bad)))
}
