package repo_test

import (
	"crypto"
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

const pricesSource = `DIALECT 2;
CREATE TABLE item (sku TEXT PRIMARY KEY, price INTEGER NOT NULL, stock INTEGER NOT NULL, touched INTEGER);
CREATE ACTION set_price(:sku TEXT, :price INTEGER) ROLE (manager) AS BEGIN UPDATE item SET price = :price, touched = @time WHERE sku = :sku; END;
CREATE ACTION clear() OWNER AS BEGIN DELETE FROM item; END;
CREATE ACTION close_down() ROLE (manager) AS BEGIN CALL clear(); END;
CREATE ACTION sell(:sku TEXT) PUBLIC AS BEGIN UPDATE item SET stock = stock - 1 WHERE sku = :sku; END;
`

// proposing is a shop of alice. ben writes and has the branch idea. cat may merge, and makes the blocks of the branch staging.
type proposing struct{ *story }

func beginProposing(t *testing.T, more string) proposing {
	s := proposing{begin(t, fixed(1))}
	s.deploy("", "shop", pricesSource)
	s.exec("alice", "main", "INSERT INTO shop.item VALUES ('tea', 400, 10, NULL), ('jam', 300, 10, NULL)")
	if more != "" {
		s.deploy("", "shop", pricesSource+more)
	}
	s.grant(dd.Writer, "*", "ben")
	s.grant(dd.Producer, "*", "cat")
	sure(s.CreateBranch("idea", "main", keyOf("ben"), false))
	sure(s.CreateBranch("staging", "main", keyOf("cat"), false))
	s.register("staging")
	return s
}

func (s proposing) exec(who, branch, sql string) repo.Result {
	s.Helper()
	res, err := s.Exec(ctx, keyOf(who), branch, sql)
	if err != nil {
		s.Fatalf("%s on %s: %s: %v", who, branch, sql, err)
	}
	return res
}

func (s proposing) wantPrice(branch, want string) {
	s.Helper()
	if got := s.query(branch, "SELECT price FROM shop.item WHERE sku = 'tea'"); got != want+"\n" {
		s.Errorf("the price on %s is %q, want %s", branch, got, want)
	}
}

func (s proposing) wantStopped(route string, err error) {
	s.Helper()
	if code(err) != "AG0558" {
		s.Errorf("%s: %v, want AG0558", route, err)
	}
}

func TestAProposalLeavesItsBranchByNoRoute(t *testing.T) {
	t.Parallel()
	s, ben, cat := beginProposing(t, ""), keyOf("ben"), keyOf("cat")
	if !s.exec("ben", "idea", "UPDATE shop.item SET price = 1").Proposed || s.exec("ben", "idea", "CALL shop.sell('tea')").Proposed {
		t.Fatal("exactly the change without a right must be a proposal")
	}
	sure(s.CreateBranch("second", "main", ben, false))
	sure(s.CreateBranch("draft", "main", cat, false))
	sure(s.CreateBranch("stacked", "idea", cat, false))
	s.exec("cat", "stacked", "CALL shop.sell('jam')")

	for target, key := range map[string]crypto.Signer{"staging": cat, "draft": cat, "second": ben} {
		for _, source := range []string{"idea", "stacked"} {
			for _, byCell := range []bool{false, true} {
				_, err := s.Merge(ctx, key, source, repo.MergeOptions{Into: target, Consistent: byCell})
				s.wantStopped(fmt.Sprint("merge of ", source, " into ", target, ", by cell ", byCell), err)
			}
		}
		if _, err := s.Merge(ctx, key, "idea", repo.MergeOptions{Into: target, FFOnly: true}); code(err) != "AG0754" {
			t.Errorf("fast-forward of %s: %v", target, err)
		}
		_, err := s.CherryPick(ctx, key, "idea~1", repo.PickOptions{Into: target})
		s.wantStopped("cherry-pick into "+target, err)
		if target != "second" {
			_, err = s.Rebase(ctx, cat, "idea", target, false)
			s.wantStopped("rebase of "+target, err)
		}
		s.wantPrice(target, "400")
	}
	s.wantStopped("registration", s.registerBy(s.key, "stacked"))

	// A server with the owner's key merges what cat asks for, but does not approve for the owner.
	asked := s.askedBy(cat, repo.Merge{Source: "idea", MergeOptions: repo.MergeOptions{Into: "main"}})
	if answers := sure(s.Node(s.key).Accept(ctx, "", []request.Request{asked})); !answers[0].Waiting {
		t.Errorf("the requested merge does not wait: %+v", answers[0])
	}
	s.wantPrice("main", "400")
	sure(s.Node(s.key).Accept(ctx, "", []request.Request{s.askedBy(s.key, repo.Approve{Source: "idea", Into: "main"})}))
	s.wantPrice("main", "1")
	s.verify()
}

func TestAnApprovalIsOfTheRowsOfAProposal(t *testing.T) {
	t.Parallel()
	s, cat, into := beginProposing(t, ""), keyOf("cat"), repo.MergeOptions{Into: "staging"}
	s.exec("ben", "idea", "UPDATE shop.item SET price = price / 2, touched = @time WHERE stock < 10 OR sku = 'tea'")
	sure(s.approve("cat", "idea", "staging"))
	_, err := s.Merge(ctx, cat, "idea", into)
	s.wantStopped("the approval of somebody without the right", err)

	sure(s.approve("alice", "idea", "staging"))
	s.exec("cat", "staging", "CALL shop.sell('jam')") // now the proposal halves another price, too
	_, err = s.Merge(ctx, cat, "idea", into)
	if s.wantStopped("another effect", err); !strings.Contains(fmt.Sprint(err), "is void") {
		t.Errorf("the error does not name the void approval: %v", err)
	}

	sure(s.approve("alice", "idea", "staging"))
	s.exec("cat", "staging", "CALL shop.sell('tea')") // another cell of the row
	if res := sure(s.Merge(ctx, cat, "idea", into)); len(res.Proposals) != 1 || res.Proposals[0].AcceptedBy != s.Ledger().Owner() {
		t.Errorf("the proposals of the merge: %+v", res.Proposals)
	}
	s.wantPrice("staging", "200")

	for name, byCell := range map[string]bool{"replayed": false, "cells": true} { // from now on it travels like any call
		sure(s.CreateBranch(name, "main", cat, false))
		sure(s.Merge(ctx, cat, "staging", repo.MergeOptions{Into: name, Consistent: byCell, NoFF: true}))
		s.wantPrice(name, "200")
	}
	s.verify()
}

func TestARoleAcceptsOnlyWhatItCouldDo(t *testing.T) {
	t.Parallel()
	s, cat, into := beginProposing(t, ""), keyOf("cat"), repo.MergeOptions{Into: "staging"}
	s.call("main", "aergo_role", "grant", map[string]any{"contract": "shop", "role": "manager", "account": string(keys.Account(cat))})
	sure(s.Merge(ctx, cat, "main", into))
	s.exec("ben", "idea", "CALL shop.set_price('tea', 7)")
	sure(s.Merge(ctx, cat, "idea", into))
	s.wantPrice("staging", "7")

	s.exec("ben", "idea", "CALL shop.close_down()")
	_, err := s.Merge(ctx, cat, "idea", into)
	s.wantStopped("an action that calls one of the owner", err)
	s.verify()
}

func TestAProposedContract(t *testing.T) {
	t.Parallel()
	for _, byCell := range []bool{false, true} {
		s, ben := beginProposing(t, ""), keyOf("ben")
		sure(s.Deploy(ctx, ben, "idea", "shop", strings.Replace(pricesSource, "ROLE (manager)", "PUBLIC", 1)))
		s.exec("ben", "idea", "ALTER TABLE shop.item ADD COLUMN note TEXT")
		s.exec("ben", "idea", "CALL shop.set_price('tea', 1)") // by the proposed rights
		s.exec("ben", "idea", "DELETE FROM shop.item WHERE sku = 'jam'")
		sure(s.Revert(ctx, ben, "idea", repo.RevertOptions{Into: "idea"}))
		s.exec("alice", "main", "CALL shop.sell('tea')")
		if byCell {
			sure(s.Rebase(ctx, ben, "main", "idea", false))
		} else {
			sure(s.Merge(ctx, ben, "main", repo.MergeOptions{Into: "idea", Update: true}))
		}
		s.wantPrice("idea", "1")

		_, err := s.Merge(ctx, keyOf("cat"), "idea", repo.MergeOptions{Into: "staging", Consistent: byCell})
		s.wantStopped("after the branch has taken main", err)
		sure(s.Merge(ctx, s.key, "idea", repo.MergeOptions{Into: "main", Consistent: byCell}))
		if _, info, err := s.Ledger().Contract("main", "shop"); err != nil || info.Owner != s.Ledger().Owner() {
			t.Errorf("the contract has another owner: %v, %v", info.Owner, err)
		}
		if got := s.query("main", "SELECT sku, price, stock, note FROM shop.item ORDER BY sku"); got != "jam|300|10|<nil>\ntea|1|9|<nil>\n" {
			t.Errorf("main has:\n%s", got)
		}
		s.verify()
	}
}

func TestOwnerMayNotBindsAProposal(t *testing.T) {
	t.Parallel()
	s := beginProposing(t, "OWNER MAY NOT (WRITE, DEPLOY, GRANT manager);\n")
	for _, sql := range []string{"UPDATE shop.item SET price = 1", "ALTER TABLE shop.item ADD COLUMN note TEXT", "CALL shop.set_price('tea', 1)"} {
		if _, err := s.Exec(ctx, keyOf("ben"), "idea", sql); err == nil {
			t.Errorf("%s was allowed", sql)
		}
	}
	s.wantPrice("idea", "400")
	s.verify()
}

func TestAProposalIsNotGivenToAnOrigin(t *testing.T) {
	s, ben := harbour(t, 42), keyOf("ben")
	p, _ := s.private("bob", repo.From{})
	p.grant(dd.Writer, "*", "ben")
	sure(p.CreateBranch("idea", "main", ben, false))
	res := sure(p.Exec(ctx, ben, "idea", "UPDATE shop.item SET price = 1"))
	if _, err := request.Give(p.Ledger(), ben, "", []string{res.Transaction.String()}); !strings.Contains(fmt.Sprint(err), "it is a proposal") {
		t.Errorf("give: %v", err)
	}
}
