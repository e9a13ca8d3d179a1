package repo_test

import (
	"cmp"
	"crypto"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// method is an exported method of a Repository that takes a key, as it is tried
// with a wrong one and then done with the right one, in the order of the table.
type method struct {
	name, code string
	do         func(s *story, key crypto.Signer) error
}

// methods are all that change the ledger or sign something.
var methods = []method{
	{"MayWriteRows", "AG0501", func(s *story, k crypto.Signer) error {
		who, err := s.Ledger().AccountFor(k)
		return cmp.Or(err, s.MayWriteRows("main", who, "bank"))
	}},
	{"KeyCounter", "AG0501", func(s *story, k crypto.Signer) error {
		who, err1 := s.Ledger().AccountFor(k)
		_, err2 := s.KeyCounter("main", who, sqlcontract.Sequence{})
		return cmp.Or(err1, err2)
	}},
	{"Change: register", "AG0501", func(s *story, k crypto.Signer) error { return s.registerBy(k, "dev") }},
	{"SetPolicy", "AG0501", func(s *story, k crypto.Signer) error { return s.SetPolicy(ctx, k, "main", "automatic") }},
	{"Tag", "AG0501", func(s *story, k crypto.Signer) error { _, err := s.Tag(ctx, k, "v1", "main", ""); return err }},
	{"Reject", "AG0501", func(s *story, k crypto.Signer) error { return s.Reject(k, s.askedBy(s.key, pay("main"))) }},
	{"BeginProducing", "AG0503", func(s *story, k crypto.Signer) error { return s.Node(k).BeginProducing(ctx) }},
	{"Apply", "AG0503", func(s *story, k crypto.Signer) error {
		return s.Node(k).Apply(sure(s.Propose(s.key, dd.Grant{Role: dd.Reader, Pattern: "*", Account: accountOf("dan")})))
	}},
	{"Change: grant", "AG0501", func(s *story, k crypto.Signer) error {
		return s.Change(ctx, k, dd.Grant{Role: dd.Reader, Pattern: "us/*", Account: accountOf("zoe")})
	}},
	{"Enroll", "AG0501", func(s *story, k crypto.Signer) error {
		return s.Node(s.key).Enroll(k, dd.Grant{Role: dd.Reader, Pattern: "uk/*", Account: accountOf("zoe")}, dd.Revoke{Role: dd.Reader, Pattern: "uk/*", Account: accountOf("zoe")})
	}},
	{"Enroll: block", "AG0503", func(s *story, k crypto.Signer) error {
		return s.Node(k).Enroll(s.key, dd.Grant{Role: dd.Reader, Pattern: "uk/*", Account: accountOf("zoe")})
	}},
	{"Propose", "AG0501", func(s *story, k crypto.Signer) error {
		_, err := s.Propose(k, dd.Grant{Role: dd.Reader, Pattern: "eu/*", Account: accountOf("zoe")})
		return err
	}},
	{"SubmitOperation", "AG0503", func(s *story, k crypto.Signer) error {
		op, err := s.Propose(s.key, dd.Grant{Role: dd.Reader, Pattern: "eu/*", Account: accountOf("zoe")})
		if err == nil {
			_, err = s.SubmitOperation(ctx, k, op)
		}
		return err
	}},
	{"SignFor", "AG0501", func(s *story, k crypto.Signer) error {
		_, err := s.Node(s.key).SignFor(ctx, k, pay("main"))
		return err
	}},
	{"CallFor", "AG0501", func(s *story, k crypto.Signer) error {
		client, err := s.Ledger().AccountFor(k)
		if err != nil {
			return err
		}
		signed, err := s.Node(s.key).SignFor(ctx, k, pay("main"))
		if err != nil {
			return err
		}
		a, err := s.Node(s.key).CallFor(ctx, client, signed, repo.CallOptions{})
		if err != nil {
			return err
		}
		return a.Err
	}},
	{"Ask", "AG0501", func(s *story, k crypto.Signer) error {
		for _, what := range []repo.RequestBody{pay("main"), repo.Deploy{Branch: "main", Contract: "shop", Source: shop}, repo.Merge{Source: "dev", MergeOptions: repo.MergeOptions{Into: "main"}}, repo.Approve{Source: "dev", Into: "main"}} {
			if _, err := s.Ask(ctx, k, what, ""); code(err) != "AG0501" {
				return err
			}
		}
		_, err := s.Ask(ctx, k, repo.Change{Change: dd.Grant{Role: dd.Admin, Pattern: "*", Account: accountOf("zoe")}}, "")
		return err
	}},
	{"Run", "AG0503", func(s *story, k crypto.Signer) error {
		p, err := s.Ask(ctx, s.key, repo.Change{Change: dd.Grant{Role: dd.Admin, Pattern: "*", Account: accountOf("zoe")}}, "")
		if err != nil {
			return err
		}
		answers, err := s.Repository.Run(ctx, k, p.Request)
		if err != nil {
			return err
		}
		return answers[0].Err
	}},
	{"CreateBranch", "AG0501", func(s *story, k crypto.Signer) error { _, err := s.CreateBranch("us", "", k, false); return err }},
	{"Call", "AG0502", func(s *story, k crypto.Signer) error { _, err := s.Call(ctx, k, pay("main")); return err }},
	{"Redo", "AG0502", func(s *story, k crypto.Signer) error {
		asked, err := s.Ask(ctx, s.key, pay("dev"), "")
		if err != nil {
			return err
		}
		_, err = s.Redo(ctx, k, "main", []request.Status{asked})
		return err
	}},
	{"Exec", "AG0502", func(s *story, k crypto.Signer) error {
		_, err := s.Exec(ctx, k, "", "UPDATE bank.account SET balance = 1000 WHERE id = 'a'")
		return err
	}},
	{"Alter", "AG0502", func(s *story, k crypto.Signer) error {
		_, err := s.Alter(ctx, k, "main", "CREATE TABLE bank.note (id INTEGER PRIMARY KEY)")
		return err
	}},
	{"NewWriter", "AG0502", func(s *story, k crypto.Signer) error {
		w, err := s.NewWriter(k, "main", 1, func(int, repo.Result, error) {})
		if err != nil {
			return err
		}
		_ = w.Add(ctx, 1, pay("main")) // Close tells
		return w.Close(ctx)
	}},
	{"AsUnit", "AG0502", func(s *story, k crypto.Signer) error {
		_, err := s.AsUnit(ctx, k, repo.UnitOptions{Branch: "main"}, func(r *repo.Repository) error {
			_, err := r.Deploy(ctx, k, "main", "depot", shop)
			return err
		})
		return err
	}},
	{"Submit", "AG0502", func(s *story, k crypto.Signer) error {
		tx, err := s.Sign(s.key, pay("main"))
		if err == nil {
			_, err = s.Submit(ctx, k, "main", []sqlcontract.Transaction{tx})
		}
		return err
	}},
	{"Accept", "AG0", // who may not read the branch does not learn that it exists
		func(s *story, k crypto.Signer) error {
			tx, err := s.Sign(k, pay("main"))
			if err != nil {
				return err
			}
			q, err := request.Of(tx)
			if err != nil {
				return err
			}
			answers, err := s.Node(s.key).Accept(ctx, "", []request.Request{q})
			if err != nil {
				return err
			}
			return answers[0].Err
		}},
	{"Revert", "AG0502", func(s *story, k crypto.Signer) error {
		_, err := s.Revert(ctx, k, "main", repo.RevertOptions{})
		return err
	}},
	{"RestoreRows", "AG0502", func(s *story, k crypto.Signer) error {
		_, err := s.RestoreRows(ctx, k, "main~1", repo.RestoreOptions{})
		return err
	}},
	{"Undo", "AG0725", func(s *story, k crypto.Signer) error { _, err := s.Undo(ctx, k, "main", 1, ""); return err }},
	{"Deploy", "AG0502", func(s *story, k crypto.Signer) error { _, err := s.Deploy(ctx, k, "main", "shop", shop); return err }},
	{"Rebase", "AG05", func(s *story, k crypto.Signer) error { _, err := s.Rebase(ctx, k, "main", "late", false); return err }},
	{"RebaseWith", "AG05", func(s *story, k crypto.Signer) error {
		_, err := s.RebaseWith(ctx, k, "main", repo.RebaseOptions{Into: "late"})
		return err
	}},
	{"CherryPick", "AG0502", func(s *story, k crypto.Signer) error {
		_, err := s.CherryPick(ctx, k, "dev", repo.PickOptions{})
		return err
	}},
	{"Merge", "AG0502", func(s *story, k crypto.Signer) error {
		_, err := s.Merge(ctx, k, "eu", repo.MergeOptions{Consistent: true})
		return err
	}},
	{"PeekConflicts", "AG05", func(s *story, k crypto.Signer) error { _, err := s.PeekConflicts(ctx, k, "main"); return err }},
	{"Conflicts", "AG05", func(s *story, k crypto.Signer) error { _, err := s.Conflicts(ctx, k, "main"); return err }},
	{"Settle", "AG05", func(s *story, k crypto.Signer) error {
		_, err := s.Settle(ctx, k, "main", request.Choice{Take: merge.Ours})
		return err
	}},
	{"ProveRow", "AG050", func(s *story, k crypto.Signer) error {
		_, err := s.ProveRow(ctx, k, "main", "bank", "account", []any{"a"})
		return err
	}},
	{"ProveConsistency", "AG050", func(s *story, k crypto.Signer) error {
		_, err := s.ProveConsistency(ctx, k, "main", "main~1")
		return err
	}},
	{"ProveTransaction", "AG050", func(s *story, k crypto.Signer) error {
		txs, err := s.Transactions("main~1")
		if err == nil && len(txs) == 0 {
			txs, err = s.Transactions("main~2")
		}
		if err == nil {
			_, err = s.ProveTransaction(ctx, k, txs[0].ID().String())
		}
		return err
	}},
	{"Deploy: files", "AG0502", func(s *story, k crypto.Signer) error { return aergofs.Start(ctx, s.Repository, k, "main") }},
	{"Change: protect", "AG0501", func(s *story, k crypto.Signer) error {
		return s.protectBy(k, "main", ledger.Protection{Approvals: 1})
	}},
	{"Change: unprotect", "AG0501", func(s *story, k crypto.Signer) error {
		return s.Change(ctx, k, dd.ProtectBranch{ID: idOf(s, "main"), Off: true})
	}},
}

// harmless are the methods that no right is asked for, and why not.
var harmless = map[string]string{
	"it reads what is here, and who reads the folder asks nobody": `AwaitForwarded BucketStatus CannotProduce CannotSign CannotStore WriteSnapshot QueueLength ValidatorStatus Names Ahead IsAhead Waiting Begin CallReadOnly Close ConflictsWhere Dir GitDir Inspect Ledger
		BaseOf CheckWaitingImports TakesSource Offline OwnWaiting OwnWork ParsedCall PlanWork Present PresentForStatement PullsByRenewing SettledMerge Via
		AllowChanged FullProofs LinkProofs Failed RetryFailed Observe OnErase OnMerge OnReview Outdated NeedsTransaction Plain Sealing Plan PlanPushTo PushRequests MustPublish Query RowsAffected Status Typed Verify Watch With WithMessage WithoutQueue WithPromises`,
	"only the producer's key can: TestABranchBelongsToItsCreator in webui/edit":                    `PublishHead`,
	"it signs only ballots, and the directory says whose count: TestFourCompaniesShareABranch":     `RunValidator`,
	"it signs what its key's account asks for; Submit and the origin judge it":                     `Sign CallAhead CatchUp Follow FollowWith MergeWaitingImports PrepareWork Push PushWork RequestMerge UpdateTeam WithOwnersApprovals`,
	"it is CreateBranch, or makes a branch that never leaves this replica; mallory.txtar tries it": `CreateOwnBranch`,
	"it asks the directory for the role admin; team_private_branch.txtar lets an editor try it":    `TrackOrigin`,
	"it changes what only this repository has: names, a setting, an open merge, what is kept of files": `AbortMerge Archive Collect DeleteBranch Drop
		NoteOffered NoteRedone RenameBranch SetCallTimeout SetTakesSource Switch SwitchAt Unsettle`,
	"it keeps what has been verified, and its signers are asked for":                                                  `Fetch FetchFile FollowBucket Keep KeepGitTag NoteFile Refresh TakeBackDirectory TakeDirectory`,
	"it asks the right to read for whoever asks":                                                                      `As Files Hear Judge MissingFiles Moved Node Readable ReadableByPeer Reconfigured Take Unpublished WriteBundle`,
	"it executes blocks that are here, to note that they are right":                                                   `ExecuteBranch`,
	"it needs a branch that has diverged: TestOnlyTheProducerReconciles":                                              `ReconcileWith`,
	"it puts a head back to where this package had it":                                                                `RestoreHead`,
	"a grant of its key's account stands in the bucket, and whoever reads there judges it: TestScripts/mallory_verbs": `TakeStore RepairStore Recipients ChangeRecipients`,
	"it does what Run and Reject do, with requests that a fetch has brought":                                          `ReturnRefusals RunContributions RunStored`,
	"it is Run, or it hands signed requests to the origin, which judges them":                                         `Deliver`,
	"it only plans, or it is Ask, Deliver and Call: TestPrepareRevocationRefusesBeforeAnyChange":                      `PrepareRevocation`,
	"it is a view, whose transactions are judged as any others":                                                       `AsOneChange`,
	"it is CreateBranch and RequestMerge; large_change_on_host.txtar lets an editor try it":                           `OnSideBranch`,
	"it only reads a counter of this replica":                                                                         `NextKey`,
	"the tests' own": `Append Beside ServedPatience CallClaiming ChangesAt CheckStore Contents Direct FinalAnswers MayBring Meet MergeCarelessly MergeUnseen Order Queued RecordDecision SetBudget State Store TakeFrom Transactions Unseen`,
}

func pay(on string) repo.Call {
	return repo.Call{Branch: on, Contract: "bank", Action: "pay", Args: args{"id": "b", "n": int64(1)}}
}

// bureau is a ledger in memory in which eu and main have a conflict, dev has a
// call that main has not, late is to be rebased, mallory writes on m/* and dave
// reads everything.
func bureau(t *testing.T, seed uint64) *story {
	t.Helper()
	s := &story{T: t, key: keyOf("alice"), o: fixed(seed)}
	r, err := repo.InMemory(s.key, s.o)
	if err != nil {
		t.Fatal(err)
	}
	s.Repository = r
	t.Cleanup(func() { _ = r.Close() })
	s.deploy("", "bank", bank)
	for _, id := range []string{"a", "b"} {
		s.call("", "bank", "open", args{"id": id, "balance": int64(100)})
	}
	s.grant(dd.Writer, "m/*", "mallory")
	s.grant(dd.Reader, "*", "dave")
	for _, name := range []string{"eu", "dev", "late"} {
		s.branch(name)
		s.call(name, "bank", "pay", args{"id": "a", "n": int64(1)})
	}
	s.call("eu", "bank", "credit", args{"id": "a", "n": int64(20)})
	s.call("", "bank", "credit", args{"id": "a", "n": int64(30)})
	return s
}

// TestMethodsMatrix tries every method with keys that may not, then with the one
// that may.
func TestMethodsMatrix(t *testing.T) {
	tier.Slow(t)
	var known []string
	for reason, list := range harmless {
		if reason == "" {
			t.Error("a reason is missing")
		}
		known = append(known, strings.Fields(list)...)
	}
	for _, m := range methods {
		if name, _, again := strings.Cut(m.name, ": "); !again || !slices.Contains(known, name) {
			known = append(known, name)
		}
	}
	slices.Sort(known)
	var there []string
	for i := range reflect.TypeFor[repo.Node]().NumMethod() { // a Node has the methods of its Repository, too
		there = append(there, reflect.TypeFor[repo.Node]().Method(i).Name)
	}
	for _, name := range there {
		if !slices.Contains(known, name) {
			t.Errorf("Repository.%s is new: add it to methods, where mallory tries it, or to harmless, with a reason", name)
		}
	}
	for i, name := range known {
		if !slices.Contains(there, name) || i > 0 && known[i-1] == name {
			t.Errorf("Repository.%s is gone, or listed twice", name)
		}
	}

	s := bureau(t, 4400)
	for _, m := range methods {
		if m.name == "ProveRow" {
			s.call("", "bank", "pay", args{"id": "b", "n": int64(1)})
		}
		before := contents(t, s.Repository)
		for _, who := range []string{"mallory", "dave", "nobody"} {
			key, want := keyOf(who), m.code
			switch {
			case who == "nobody" && strings.HasPrefix(m.name, "Prove"):
				continue // it proves what is published, to whoever reads the folder
			case who == "nobody":
				key, want = nil, "AG0102"
			case who == "dave" && want == "AG0502":
				want = "AG050"
			}
			refused(t, attempt{m.name + " by " + who, want, func() error { return m.do(s, key) }})
			unchanged(t, m.name+" by "+who, before, contents(t, s.Repository))
		}
		if err := m.do(s, s.key); err != nil && !(m.name == "Merge" && code(err) == "AG0710") {
			t.Errorf("%s by alice: %s %v", m.name, code(err), err)
		}
	}
	s.verify()
}

// TestOnlyTheProducerReconciles: alice has written on eu on two machines. No other key moves the branch to join the two.
func TestOnlyTheProducerReconciles(t *testing.T) {
	s, _ := sites(t, 4450)
	s.grant(dd.Writer, "*", "mallory")
	s.grant(dd.Reader, "*", "dave")
	from := s.asks(s.serve(), s.key)
	c, _ := s.clone(s.key, from, full)
	if _, _, err := c.RestoreHead("eu"); err != nil { // now the copy may make blocks
		t.Fatal(err)
	}
	s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	c.call("eu", "shop", "sell", args{"sku": "coffee", "n": int64(2)})
	did, err := c.Fetch(ctx, from, full)
	i := slices.IndexFunc(did.Branches, func(b repo.FetchedBranch) bool { return code(b.Refused) == "AG0733" })
	if i < 0 {
		t.Fatalf("eu has not diverged: %+v, %v", did, err)
	}
	before := contents(t, c.Repository)
	for _, key := range []crypto.Signer{keyOf("mallory"), keyOf("dave"), nil} {
		if _, err := c.ReconcileWith(ctx, key, from, did.Branches[i], full, repo.MergeOptions{}); err == nil {
			t.Error("it was not refused")
		}
		unchanged(t, "Reconcile", before, contents(t, c.Repository))
	}
	if _, err := c.ReconcileWith(ctx, c.key, from, did.Branches[i], full, repo.MergeOptions{}); err != nil {
		t.Fatal(err)
	}
	c.stock("eu", "coffee|7 tea|4")
	c.verify()
}

// TestVehiclesMatrix has alice bring what mallory made on a branch of her own, by
// every path that brings something: nothing of it takes effect on main.
func TestVehiclesMatrix(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	mallory := keyOf("mallory")
	for what, bring := range map[string]func(s *story) ([]ledger.Verdict, error){
		"automatic": func(s *story) ([]ledger.Verdict, error) {
			return s.mergeAnyway("m/x", "main", repo.MergeOptions{NoFF: true, Automatic: true, Disclose: true}).Verdicts, nil
		},
		"fast-forward": func(s *story) ([]ledger.Verdict, error) {
			m := s.mergeAnyway("m/x", "main", repo.MergeOptions{Automatic: true, Disclose: true})
			if m.Kind == "fast-forward" {
				s.Error("main was moved onto mallory's blocks")
			}
			return m.Verdicts, nil
		},
		"by cell": func(s *story) ([]ledger.Verdict, error) {
			o := repo.MergeOptions{Consistent: true, Disclose: true}
			s.wants("AG0752", second(s.Merge(ctx, s.key, "m/x", o)))
			m, err := s.AllowChanged().Merge(ctx, s.key, "m/x", o)
			if err == nil && len(m.Conflicts) == 0 {
				s.Error("nothing of hers asks for a decision")
			}
			if err == nil {
				m, err = s.AllowChanged().Settle(ctx, s.key, "main", request.Choice{Take: merge.Ours, GiveUp: true})
			}
			return m.Verdicts, err
		},
		"cherry-pick": func(s *story) ([]ledger.Verdict, error) {
			return s.pickAnyway("main..m/x", repo.PickOptions{Disclose: true, Empty: true}).Verdicts, nil
		},
		"submit": func(s *story) (list []ledger.Verdict, err error) {
			for _, rev := range []string{"m/x", "m/x~1", "m/x~2"} {
				txs, err := s.Transactions(rev)
				if err != nil {
					return nil, err
				}
				answers, err := s.Submit(ctx, s.key, "main", txs)
				if err != nil {
					return nil, err
				}
				for _, a := range answers {
					list = append(list, ledger.Verdict{CallSummary: ledger.CallSummary{Code: code(a.Err)}, Included: a.Err == nil})
				}
			}
			return list, nil
		},
	} {
		t.Run(what, func(t *testing.T) {
			s := bureau(t, 4500)
			if _, err := s.CreateBranch("m/x", "", mallory, false); err != nil {
				t.Fatal(err)
			}
			if _, err := s.Call(ctx, mallory, pay("m/x")); err != nil {
				t.Fatal(err)
			}
			for name, source := range map[string]string{"hers": shop, "bank": strings.Replace(bank, "balance - :n", "balance - 2 * :n", 1)} {
				res, err := s.Deploy(ctx, mallory, "m/x", name, source)
				if err != nil || res.Proposed == (name == "hers") {
					t.Fatalf("mallory deploys %s: %v", name, err)
				}
			}
			if _, err := s.Call(ctx, mallory, repo.Call{Branch: "m/x", Contract: "aergo_role", Action: "grant", Args: args{"contract": "bank", "role": "clerk", "account": string(accountOf("mallory"))}}); err == nil {
				t.Fatal("mallory made herself a clerk")
			}
			rows := func() string {
				contracts, err := s.Ledger().Contracts("main")
				if err != nil {
					t.Fatal(err)
				}
				return fmt.Sprint(s.query("main", "SELECT * FROM bank.account ORDER BY id"), contracts, s.query("main", "SELECT * FROM aergo_merge.rule"), s.query("main", "SELECT * FROM aergo_role.role"))
			}
			before := rows()
			list, err := bring(s)
			if err != nil {
				t.Fatal(err)
			}
			for _, v := range list {
				if v.Included {
					t.Errorf("included: %+v", v)
				} else if !slices.Contains([]string{"AG0501", "AG0433", "AG0558"}, v.Code) {
					t.Errorf("left out as %s: %+v", v.Code, v)
				}
			}
			if after := rows(); after != before {
				t.Errorf("main has changed:\n%s\n%s", before, after)
			}
			// The same goes through once she may write there.
			s.grant(dd.Writer, "main", "mallory")
			if _, err := s.CreateBranch("m/y", "", mallory, false); err != nil {
				t.Fatal(err)
			}
			if _, err := s.Call(ctx, mallory, pay("m/y")); err != nil {
				t.Fatal(err)
			}
			if m, err := s.Merge(ctx, s.key, "m/y", repo.MergeOptions{NoFF: true, Disclose: true}); err != nil || m.Included != 1 {
				t.Errorf("%+v, %v", m.Verdicts, err)
			}
			s.verify()
		})
	}
}

// TestReadersMatrix asks on every path by which something leaves a repository.
func TestReadersMatrix(t *testing.T) {
	s := bureau(t, 4600)
	s.grant(dd.Reader, "eu/*", "erin")
	for _, name := range []string{"eu/x"} {
		s.branch(name)
		s.call(name, "bank", "pay", args{"id": "a", "n": int64(1)})
	}
	if _, err := s.CreateBranch("m/x", "", keyOf("mallory"), false); err != nil {
		t.Fatal(err)
	}
	main, euX, nothing := mustBlock(s, "main").ID, mustBlock(s, "eu/x").ID, hashOf("no such block")
	const denied = "you may not read this, or it does not exist"
	for _, c := range []struct {
		who   string
		block objectstore.Hash
		may   bool
	}{
		{"alice", main, true}, {"alice", euX, true}, {"alice", objectstore.Hash{}, true}, {"alice", nothing, false},
		{"dave", main, true}, {"dave", euX, true}, {"dave", nothing, false},
		{"erin", objectstore.Hash{}, true}, {"erin", euX, true}, {"erin", main, true /* eu/x has it */}, {"erin", mustBlock(s, "dev").ID, false}, {"erin", nothing, false},
		{"mallory", main, true /* her branch begins there */}, {"mallory", euX, false}, {"mallory", mustBlock(s, "dev").ID, false},
		{"nobody", objectstore.Hash{}, false}, {"nobody", main, false}, {"nobody", nothing, false},
	} {
		err := s.Ledger().CheckRead(accountOf(c.who), c.block)
		if c.may != (err == nil) || err != nil && (code(err) != "AG0501" || err.Error() != denied) {
			t.Errorf("%s reads %s: %v, want %v", c.who, c.block.Short(), err, c.may)
		}
	}
	before := contents(t, s.Repository)
	txs, err := s.Transactions("main")
	if err != nil {
		t.Fatal(err)
	}
	for what, do := range map[string]func() error{
		"export":            func() error { _, err := s.Ledger().ExportDirectory(accountOf("nobody")); return err },
		"export for no key": func() error { _, err := s.Ledger().ExportDirectory(""); return err },
		"proof of a row": func() error {
			_, err := s.ProveRow(ctx, keyOf("nobody"), "", "bank", "account", []any{"a"})
			return err
		},
		"of what is not":    func() error { _, err := s.ProveRow(ctx, keyOf("nobody"), "x~9", "y", "z", nil); return err },
		"of a transaction":  func() error { _, err := s.ProveTransaction(ctx, keyOf("nobody"), txs[0].ID().String()); return err },
		"of no transaction": func() error { _, err := s.ProveTransaction(ctx, keyOf("nobody"), "ffffffff"); return err },
		"erin's proof of dev": func() error {
			_, err := s.ProveRow(ctx, keyOf("erin"), "dev", "bank", "account", []any{"a"})
			return err
		},
	} {
		err := do()
		if code(err) != "AG0501" || err.Error() != denied {
			t.Errorf("%s: %v", what, err)
		}
		unchanged(t, what, before, contents(t, s.Repository))
	}
	if _, err := s.Ledger().ExportDirectory(accountOf("erin")); err != nil {
		t.Error(err)
	}
	if err := s.Change(ctx, s.key, dd.SetVisibility{Public: true}); err != nil {
		t.Fatal(err)
	}
	for _, who := range []string{"nobody", "erin"} {
		if err := s.Ledger().CheckRead(accountOf(who), mustBlock(s, "dev").ID); err != nil {
			t.Errorf("%s, of a public ledger: %v", who, err)
		}
	}
}

// declared tells whether a test of this name is in any package.
func declared(t *testing.T, name string) bool {
	t.Helper()
	all, err := declarations()
	if err != nil {
		t.Fatal(err)
	}
	return all[name]
}

var declarations = sync.OnceValues(func() (map[string]bool, error) {
	found, pattern := map[string]bool{}, regexp.MustCompile(`(?m)^func (Test\w+|Fuzz\w+)\(`)
	err := filepath.WalkDir("..", func(path string, _ os.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		data, err := os.ReadFile(path)
		for _, m := range pattern.FindAllSubmatch(data, -1) {
			found[string(m[1])] = true
		}
		return err
	})
	return found, err
})
