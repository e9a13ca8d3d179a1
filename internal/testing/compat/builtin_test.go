package compat_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

func withCRLF(source string) string    { return strings.ReplaceAll(source, "\n", "\r\n") }
func inDialect1(source string) string  { return strings.Replace(source, "DIALECT 2;", "DIALECT 1;", 1) }
func withComment(source string) string { return source + "-- edited\n" }

// deployBuiltIn deploys a variant of a built-in contract. The command deploy would convert its line ends.
func (s shell) deployBuiltIn(dir, branch, file string, edit func(string) string) {
	source := must(os.ReadFile(filepath.Join(root, "internal/server", file+".sql")))
	r := must(repo.Open(s.path(dir), repo.Options{}))
	must(r.Deploy(s.Context(), owner, branch, filepath.Base(file), edit(string(source))))
	check(r.Close())
}

// withBuiltIns makes a ledger "shop" with a branch to merge, and a ledger "notary" that is its witness.
func withBuiltIns(t *testing.T, edit func(string) string) shell {
	tier.Slow(t)
	t.Parallel()
	s := newShell(t)
	s.ok("init notary")
	s.deployBuiltIn("notary", "main", "peers/witness/witness", edit)

	s.ok("init shop")
	s.ok("-C shop branch merge-requests")
	s.deployBuiltIn("shop", "merge-requests", "host/mergerequest/merge_request", edit)
	s.ok("-C shop branch --register merge-requests")
	s.deployBuiltIn("shop", "main", "peers/witness/stamps", edit)

	s.ok("-C shop switch -c draft")
	s.ok("-C shop sql CREATE~TABLE~notes.note~(id~INTEGER~PRIMARY~KEY)")
	return s
}

func TestBuiltInContractsOfDialect1Work(t *testing.T) {
	withBuiltIns(t, inDialect1).useBuiltIns()
}

func TestBuiltInContractsWithCRLFWork(t *testing.T) {
	withBuiltIns(t, func(source string) string { return withCRLF(inDialect1(source)) }).useBuiltIns()
}

func (s shell) useBuiltIns() {
	s.ok("-C shop request enable")
	s.ok("-C shop request open --title Notes")
	s.ok("-C shop request reject 1 -m no")
	s.ok("-C shop switch main")
	s.fails("-C shop merge draft --yes", "AG0758")

	s.ok("-C shop stamp now --witness ../notary")
	s.ok("-C shop verify --full --witness ../notary", "existed no later than")
}

func TestUnknownBuiltInContractsFailClosed(t *testing.T) {
	s := withBuiltIns(t, withComment)
	s.ok("-C shop switch main")
	for _, line := range []string{"merge draft --yes", "merge draft --no-ff --yes", "request list", "request enable"} {
		s.fails("-C shop "+line, "does not recognise")
	}
	s.fails("-C shop stamp now --witness ../notary", "another contract has it")
	s.fails("-C shop verify --witness ../notary", "another contract has it")

	s.ok("-C shop branch -m merge-requests retired") // as the error advises
	s.ok("-C shop merge draft --yes")
}
