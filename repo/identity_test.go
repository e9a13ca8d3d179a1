package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const strongbox = `DIALECT 1;
CREATE TABLE account (id TEXT PRIMARY KEY, balance INTEGER NOT NULL CHECK (balance >= 0));
CREATE ACTION open(:n INTEGER) PUBLIC AS BEGIN INSERT INTO account VALUES (@caller, :n); END;
CREATE ACTION pay(:from TEXT, :to TEXT, :n INTEGER) PUBLIC AS BEGIN
  REQUIRE :from = @signer; UPDATE account SET balance = balance - :n WHERE id = :from;
  INSERT INTO account VALUES (:to, :n) ON CONFLICT DO UPDATE SET balance = balance + :n;
END;`

// hollow answers like strongbox and moves nothing.
const hollow = `DIALECT 1;
CREATE TABLE account (id TEXT PRIMARY KEY, balance INTEGER NOT NULL);
CREATE ACTION open(:n INTEGER) PUBLIC AS BEGIN INSERT INTO account VALUES (@caller, :n); END;
CREATE ACTION pay(:from TEXT, :to TEXT, :n INTEGER) PUBLIC AS BEGIN REQUIRE 1; END;`

const salesroom = `DIALECT 1;
USE bank AS b;
CREATE TABLE item (sku TEXT PRIMARY KEY, owner TEXT NOT NULL);
CREATE ACTION make(:sku TEXT) OWNER AS BEGIN INSERT INTO item VALUES (:sku, 'shop'); END;
CREATE ACTION buy(:sku TEXT) PUBLIC AS BEGIN CALL b.pay(@signer, @contract, 100); UPDATE item SET owner = @signer WHERE sku = :sku AND owner = 'shop'; END;`

// twoBanks has alice's bank and shop on eu, with calls of all kinds, mallory's among
// them or not, and mallory's bank under the same name on main.
func twoBanks(t *testing.T, hers bool) *story {
	s := begin(t, fixed(301))
	mallory := keyOf("mallory")
	s.grant(dd.Writer, "*", "mallory")
	s.branch("eu")
	s.deploy("eu", "bank", strongbox)
	s.deploy("eu", "shop", salesroom)
	s.call("eu", "shop", "make", args{"sku": "car"})
	if hers {
		open, err := s.Sign(mallory, repo.Call{Branch: "eu", Contract: "bank", Action: "open", Args: args{"n": int64(500)}})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Submit(ctx, s.key, "eu", []sqlcontract.Transaction{open}); err != nil {
			t.Fatal(err)
		}
	}
	s.call("eu", "bank", "open", args{"n": int64(100)})
	s.revert("eu", repo.RevertOptions{Into: "eu"})
	if _, err := s.CreateBranch("m/x", "main", mallory, false); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Deploy(ctx, mallory, "m/x", "bank", hollow); err != nil {
		t.Fatal(err)
	}
	s.merge("m/x", "main", repo.MergeOptions{Disclose: true})
	return s
}

// Mallory takes the name of alice's bank on main before alice's shop comes there.
// Nothing that was signed for alice's bank runs on mallory's, whichever way it comes, even if alice insists after the stop.
func TestANameThatMalloryTookFirst(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, bring := range map[string]func(s *story) repo.MergeResult{
		"merge": func(s *story) repo.MergeResult { return s.mergeAnyway("eu", "main", repo.MergeOptions{}) },
		"pick":  func(s *story) repo.MergeResult { return s.pickAnyway("main..eu", repo.PickOptions{Empty: true}) },
		"rebase": func(s *story) repo.MergeResult {
			s.wants("AG0752", second(s.Rebase(ctx, s.key, "main", "eu", false)))
			sure(0, s.AbortMerge("eu"))
			return sure(s.AllowChanged().Rebase(ctx, s.key, "main", "eu", false)).MergeResult
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := twoBanks(t, name != "rebase") // which takes along nothing of others
			m := bring(s)
			last := m.Verdicts[len(m.Verdicts)-1]
			if m.Included > 0 || last.Code != "AG0436" { // what it takes back does not count here
				t.Errorf("the revert: %+v", last)
			}
			m.Verdicts = m.Verdicts[:len(m.Verdicts)-1]
			hers := ""
			if name != "rebase" {
				hers = "bank.open(n=500): excluded AG0728\n"
			}
			s.wantMerge(m, "deploy bank: excluded AG0728\ndeploy shop: excluded AG0728\nshop.make(sku=car): excluded AG0401\n"+hers+"bank.open(n=100): excluded AG0728\n")
			s.verify()
		})
	}
	t.Run("by cell", func(t *testing.T) {
		s := twoBanks(t, true)
		if m, err := s.Merge(ctx, s.key, "eu", repo.MergeOptions{Consistent: true}); code(err) != "AG0728" {
			t.Errorf("%+v %v", m, err)
		}
		s.verify()
	})
}

// One idempotency key names one call of one contract: a call of mallory's bank does
// not use up the key of one of alice's.
func TestIdempotencyKeyOfTwoOwners(t *testing.T) {
	s := twoBanks(t, true)
	for _, branch := range []string{"main", "eu"} {
		c := repo.Call{Branch: branch, Contract: "bank", Action: "pay", IdempotencyKey: "rent",
			Args: args{"from": string(keys.Account(s.key)), "to": "bob", "n": int64(0)}}
		if res, err := s.Call(ctx, s.key, c); err != nil || res.Repeated {
			t.Fatalf("%s: %+v %v", branch, res, err)
		}
	}
	m := s.mergeAnyway("main", "eu", repo.MergeOptions{})
	for _, v := range m.Verdicts {
		if v.Code != "AG0728" {
			t.Errorf("%+v", v)
		}
	}
	s.verify()
}

// A precondition about the code of alice's bank does not hold for the same code
// under mallory's rule.
func TestPreconditionOfTwoOwners(t *testing.T) {
	s := begin(t, fixed(302))
	mallory := keyOf("mallory")
	s.grant(dd.Writer, "*", "mallory")
	s.branch("eu")
	s.deploy("", "note", `DIALECT 1; CREATE TABLE note (id INTEGER PRIMARY KEY); CREATE ACTION add(:id INTEGER) PUBLIC AS BEGIN INSERT INTO note VALUES (:id); END;`)
	s.merge("main", "eu", repo.MergeOptions{})
	s.deploy("eu", "bank", strongbox)
	if _, err := s.CreateBranch("m/x", "main", mallory, false); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Deploy(ctx, mallory, "m/x", "bank", strongbox); err != nil {
		t.Fatal(err)
	}
	s.merge("m/x", "main", repo.MergeOptions{Disclose: true})
	_, info, err := s.Ledger().Contract("eu", "bank")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Call(ctx, s.key, repo.Call{Branch: "eu", Contract: "note", Action: "add", Args: args{"id": int64(1)},
		Preconditions: []sqlcontract.Precondition{{Kind: sqlcontract.CodeIs, Named: "bank", Hash: info.Code[:]}}}); err != nil {
		t.Fatal(err)
	}
	s.wantMerge(s.mergeAnyway("eu", "main", repo.MergeOptions{}), "deploy bank: excluded AG0728\nnote.add(id=1): excluded AG0728\n")
	s.verify()
}
