package compat_test

import (
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
)

// The files in testdata/format0.zip were written by commit 3b70cc67. names.txt in it has that commit's commands and flags.

// files returns the content of each file below a folder.
func (s shell) files(dir string) map[string]string {
	all := map[string]string{}
	check(filepath.WalkDir(s.path(dir), func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			all[name] = string(must(os.ReadFile(name)))
		}
		return err
	}))
	return all
}

func TestFormat0IsNamedAndLeftAlone(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unzip(t, stored("format0.zip"))
	s.ok("init new")
	before := s.files("shop")
	for _, line := range []string{
		"status", "log", "query SELECT~1", "sql SELECT~1", "call shop.sell sku=tea n=1", "deploy ../shop.sql --yes", "verify", "verify --full", "gc", "branch",
		"branch restore main", "dd show", "export ../out.sqlite", "bundle create ../out.bundle", "store attach ../bucket", "status --read-only", "status --json",
		"serve --listen localhost:0", "token new robot", "config serve.listen localhost:1", "remote add other ../new", "on block http://localhost:1/", "pull ../new", "push ../new",
	} {
		s.refuses("-C shop "+line, "AG0612")
	}
	for _, line := range []string{
		"init shop", "clone shop copy", "init private --origin shop", "-C new fetch ../shop",
		"proof verify row.proof", "proof verify absent.proof", "proof verify tx.proof", "-C new proof verify ../row.proof",
		"dd verify shop.directory", "-C new dd verify ../shop.directory", "-C new dd import ../shop.directory", "-C new dd import ../tx.proof",
		"-C new link add old ../row.proof --yes", "-C new submit ../calls",
	} {
		s.refuses(line, "AG0612")
	}
	s.ok("-C shop key new carl")
	if _, err := repo.OpenOrInit(s.path("shop"), owner, repo.Options{}); err == nil || !strings.Contains(err.Error(), "earlier format") {
		t.Errorf("the library: %v", err)
	}
	if !maps.Equal(before, s.files("shop")) {
		t.Error("the folder has changed")
	}
}

func TestDamageIsNotCalledFormat0(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unpack(t)
	good := s.read("row.proof")
	for at := 0; at < 600; at += 7 { // the genesis and block 0 of the directory
		bad := append([]byte(nil), good...)
		bad[at] ^= 1
		if _, err := proof.Verify(bad, nil); err == nil || strings.Contains(err.Error(), "earlier format") {
			t.Errorf("byte %d: %v", at, err)
		}
	}
	check(os.Remove(s.path("shop/.aergo/db/CONFIRMED"))) // format 0 lacks this file, too
	s.ok("-C shop verify")
	for _, s := range []shell{s, unzip(t, stored("format0.zip"))} {
		for _, table := range must(filepath.Glob(s.path("shop/.aergo/db/*.sst"))) {
			check(os.Truncate(table, 100))
		}
		if _, out := s.run("-C shop verify"); !strings.Contains(out, "AG0609") {
			t.Errorf("a damaged folder:\n%s", out)
		}
	}
}

// TestExampleOfFormat0 runs the embedding example of commit 3b70cc67, unchanged.
func TestExampleOfFormat0(t *testing.T) {
	tier.Needs(t, "go")
	t.Parallel()
	out, err := exec.Command("go", "run", "./testdata/embed0").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "[name n] = [front door 12]") {
		t.Errorf("%v\n%s", err, out)
	}
}

//lint:file-ignore SA1019 The deprecated names are tested here.

func TestDeprecatedVerifyProofChecksTheLedger(t *testing.T) {
	t.Parallel()
	s := unpack(t)
	r := must(repo.Init(s.path("other"), must(repo.NewKey(nil)), repo.Options{}))
	defer r.Close()
	id, other := must(repo.VerifyProof(s.read("row.proof"), nil)).Ledger, r.Ledger()
	must(repo.VerifyProof(s.read("row.proof"), &id))
	for _, of := range []any{&other, new(other.ID()), keys.Account(owner)} {
		if _, err := repo.VerifyProof(s.read("row.proof"), of); err == nil {
			t.Errorf("the proof passes for a %T of another ledger", of)
		}
	}
}

// TestEveryCommandOfFormat0IsKnown holds that each of its commands and flags works, or has an error that says what to use.
func TestEveryCommandOfFormat0IsKnown(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unzip(t, stored("format0.zip"))
	for _, line := range linesOf(s.path("names.txt")) {
		if status, out := s.run(line + " --help"); status != 0 && !strings.Contains(out, "no longer has") {
			t.Errorf("aergo %s:\n%s", line, out)
		}
	}
	if out := s.ok("help -a --json"); regexp.MustCompile(`sign-only|dd propose|merge-rule`).MatchString(out) {
		t.Error("help lists an alias")
	}
}

func TestAliasesOfFormat0(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newShell(t)
	for _, line := range []string{"init shop", "contract new shop", "-C shop identity add board ann ben --threshold 2", "-C shop grant writer --to board"} {
		s.ok(line)
	}
	s.ok("dev shop.sql --once --no-deploy", "passed")
	s.ok("-C shop deploy ../shop.sql --yes --sign-only -o ../deploy")
	s.ok("-C shop submit ../deploy --dry-run", "deploy")
	s.ok("-C shop dd submit ../deploy")
	s.write("call", []byte(s.ok("-C shop --sign-only call shop.add_item sku=tea price=4 stock=9")))
	s.ok("-C shop query SELECT~count(*)~AS~n~FROM~shop.item --format csv", "n\n0\n")
	s.ok("-C shop submit ../call")

	// Two keys of a joint account sign, while a server runs in the folder.
	server := s.daemon("-C shop serve")
	s.ok("-C shop call shop.sell sku=tea n=2 --as board --unsigned -o ../sale")
	s.ok("-C shop dd pending ../sale", "shop.sell")
	s.ok("-C shop dd sign ../sale --key ann --as board -o ../sale")
	s.ok("-C shop dd sign ../sale --key ben --as board -o ../sale")
	s.ok("-C shop dd submit ../sale")
	s.ok("-C shop query SELECT~stock~FROM~shop.item --format csv", "stock\n7\n")
	server.stop()

	s.refuses("-C shop tag v0 -o ../tag", "AG0111") // nobody else has to sign
	s.ok("-C shop request tag v0 -o ../tag")
	id := s.field("-C shop dd propose tag v1", "id")
	s.ok("-C shop dd pending", id[:7])
	s.ok("-C shop dd drop " + id)
	if out := s.ok("-C shop dd pending") + s.ok("-C shop tag"); strings.Contains(out, "v1") {
		t.Errorf("the dropped tag is there:\n%s", out)
	}

	// An approval travels in a file.
	s.ok("-C shop identity add bob bob")
	s.ok("-C shop grant admin --to bob --branch main")
	s.ok("-C shop call shop.sell sku=tea n=1 --branch eu -c")
	s.ok("-C shop branch protect main --approvals 1")
	s.ok("-C shop approve eu --key bob -o ../approval")
	s.ok("-C shop merge eu --dry-run", "approval")
	s.ok("-C shop approve --add ../approval")
	s.ok("-C shop merge eu --disclose")
}

// TestAdviceForCommandsOfFormat0 follows the advice for commands and flags that have no equivalent.
func TestAdviceForCommandsOfFormat0(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newShell(t)
	for _, line := range []string{
		"init shop", "contract new shop", "-C shop deploy ../shop.sql --yes", "-C shop call shop.add_item sku=tea price=4 stock=9",
		"-C shop call shop.set_price sku=tea price=5 --branch eu -c", "init mine --origin shop", "-C mine call shop.sell sku=tea n=1",
	} {
		s.ok(line)
	}
	fill := strings.NewReplacer("CONTRACT.ACTION NAME=VALUE", "shop.sell sku=tea n=1", "FILE.sql", "../shop.sql --yes", "FILE", "../file", "CONTRACT", "shop",
		"SRC", "eu", "NEW", "try", "NAME", "bob", "ORIGIN", "shop", "TX", s.field("-C mine log -n 1", "transaction"))
	for _, c := range []struct{ dir, line string }{
		{"mine", "give TX --to ../shop"}, {"shop", "call shop.sell -o x"}, {"shop", "submit x --branch main"}, {"shop", "dd watch"}, {"shop", "approve eu --list"},
		{"shop", "diff main...eu --conflicts"}, {"shop", "merge-rule"}, {"shop", "dev ../shop.sql"}, {"shop", "key export bob -o x"}, {"shop", "key unlock"}, {"shop", "help --man"},
	} {
		_, out := s.run("-C " + c.dir + " " + c.line)
		if c.line == "call shop.sell -o x" {
			check(os.Remove(s.path("file"))) // its request has run
		}
		lines := strings.Split(out, "\n")
		if !strings.Contains(out, "no longer has") {
			t.Fatalf("aergo %s:\n%s", c.line, out)
		}
		for advice := range strings.SplitSeq(strings.TrimSpace(lines[1]), " · ") {
			advice, ours := strings.CutPrefix(fill.Replace(advice), "aergo ")
			if !strings.HasPrefix(advice, "-C") {
				advice = "-C " + c.dir + " " + advice
			}
			if ours && !strings.Contains(advice, "--watch") { // that command does not end
				s.ok(advice)
			}
		}
	}
}
