package repo_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// theft is a ledger in which mallory has sold 10 of 100 teas on the branch side, after the block good.
type theft struct {
	*story
	good objectstore.Hash
}

func beginTheft(t *testing.T) theft {
	s := begin(t, repo.Options{})
	s.tea(100)
	s.grant(dd.Writer, "*", "mallory")
	s.branch("side")
	s.register("side")
	good := s.sales("side", 1).Block

	stolen := sells(10)
	stolen.Branch = "side"
	if _, failure := s.as("mallory", stolen); failure != "" {
		t.Fatal(failure)
	}
	return theft{s, good}
}

// planRevocation plans to revoke the whole account of mallory.
func (s *story) planRevocation(last map[string]string) (dd.RevokeKey, error) {
	c, _, err := change.Revocation(s.Ledger(), dd.Identity{Name: "mallory", Account: accountOf("mallory")}, change.Revoking{Last: last})
	return c, err
}

// submitChange returns the answer of the directory's producer to a change that the owner has signed.
func (s *story) submitChange(c dd.Change) error {
	return sure(s.Repository.Run(ctx, s.key, s.askedBy(s.key, repo.Change{Change: c})))[0].Err
}

// uncheckedRevocation cuts side off after the good block, and lists the heads of the other branches.
func (s theft) uncheckedRevocation() dd.RevokeKey {
	c := dd.RevokeKey{Account: accountOf("mallory")}
	for _, b := range sure(s.Ledger().Branches()) {
		last := dd.Last{Branch: b.ID, Block: b.Head}
		if b.Name == "side" {
			last.Block = s.good
			c.Intended = append(c.Intended, b.ID)
		}
		c.Last = append(c.Last, last)
	}
	slices.SortFunc(c.Last, func(a, b dd.Last) int { return bytes.Compare(a.Branch[:], b.Branch[:]) })
	return c
}

// repair lets a branch continue from its last valid block, and runs the dropped calls of others again.
func (s *story) repair(name string) {
	s.Helper()
	epoch, _, err := change.Epoch(s.Ledger(), name, s.Ledger().Owner(), "")
	if err != nil {
		s.Fatal(err)
	}
	if err := s.submitChange(epoch); err != nil {
		s.Fatal(err)
	}
	for _, st := range s.requests() {
		sure(s.Repository.Run(ctx, s.key, st.Request))
	}
}

// waysToContain bring the blocks of side into another branch, whose owner then sells one more tea.
var waysToContain = []struct {
	name, branch  string
	bring         func(s theft)
	repairedStock string // after one more sale
}{
	{"merge", "main", func(s theft) { s.merge("side", "main", repo.MergeOptions{NoFF: true}) }, "tea|98"},
	{"fast-forward", "main", func(s theft) { s.merge("side", "main", repo.MergeOptions{}) }, "tea|97"},
	{"merge through a deleted branch", "main", func(s theft) {
		s.branch("via")
		s.merge("side", "via", repo.MergeOptions{NoFF: true})
		s.merge("via", "main", repo.MergeOptions{NoFF: true})
		if err := s.remove("via"); err != nil {
			s.Fatal(err)
		}
	}, "tea|98"},
	{"beginning of a branch", "topic", func(s theft) {
		sure(s.CreateBranch("topic", "side", s.key, false))
		s.register("topic")
	}, "tea|97"},
}

func TestRevocationThatCutsOffContainedBlocks(t *testing.T) {
	for _, way := range waysToContain {
		t.Run(way.name, func(t *testing.T) {
			s := beginTheft(t)
			way.bring(s)
			s.sales(way.branch, 1)
			sale := sells(1)
			sale.Branch = way.branch

			_, planned := s.planRevocation(map[string]string{"side": s.good.String()})
			bothChosen := s.uncheckedRevocation()
			bothChosen.Intended = append(bothChosen.Intended, s.branchID(way.branch))
			for _, err := range []error{planned, s.submitChange(s.uncheckedRevocation()), s.submitChange(bothChosen)} {
				if code(err) != "AG0605" || !strings.Contains(err.Error(), "of branch side, and would make branch "+way.branch+" invalid") {
					t.Fatalf("the refusal is %v", err)
				}
			}

			// Change does not check the plan, and neither does a producer of release 1.1.
			s.directs(s.uncheckedRevocation())
			s.repair("side")
			if problems := health.Of(s.Node(nil).CannotSign(s.Ledger().Owner())); len(problems) != 1 || problems[0].Code != "AG0509" {
				t.Errorf("the health check reports %v", problems)
			}
			_, err := s.Call(ctx, s.key, sale)
			s.wants("AG0509", err)

			s.repair(way.branch)
			sure(s.Call(ctx, s.key, sale))
			s.stock(way.branch, way.repairedStock)
			s.verify()
			s.cloned()
		})
	}
}

// A picked call is part of the block that picks it, so it stays valid without its source.
func TestRevocationKeepsAPickedCall(t *testing.T) {
	s := beginTheft(t)
	s.pick("side", repo.PickOptions{})

	if err := s.submitChange(sure(s.planRevocation(map[string]string{"side": s.good.String()}))); err != nil {
		t.Fatal(err)
	}
	s.sales("main", 1)
	s.repair("side")

	s.stock("main", "tea|89")
	s.verify()
	s.cloned()
}

func TestRevocationThatMissesAnApproval(t *testing.T) {
	s := begin(t, repo.Options{})
	s.tea(100)
	s.grant(dd.Producer, "*", "mallory")
	s.branch("side")
	s.sales("side", 1)
	s.protect("main", ledger.Protection{Approvals: 1})
	outdated := sure(s.planRevocation(nil))

	sure(s.approve("mallory", "side", "main"))
	s.merge("side", "main", repo.MergeOptions{})

	s.wants("AG0605", s.submitChange(outdated))
}
