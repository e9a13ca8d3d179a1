package compat_test

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
)

// private0 has the ledgers "private" and "nested" of testdata/story0/private.txt, and answers.json.
const private0 = "format0-private.zip"

// TestFreezePrivateFormat0 writes the archive private0.
func TestFreezePrivateFormat0(t *testing.T) {
	s := format0Shell(t)
	for line := range strings.Lines(string(s.read("private.txt"))) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		line, fails := strings.CutPrefix(line, "! ")
		if status, out := s.run(line + " --yes"); (status != 0) != fails {
			t.Fatalf("%sstatus %d\n%s", line, status, out)
		}
	}

	said := answers{time.Now().UTC(), map[string]string{}}
	for _, dir := range []string{"private", "nested"} {
		revisions := []string{"v1", "v2"}
		for _, name := range values(s.ok("-C "+dir+" branch --json"), "name") {
			revisions = append(revisions, name)
			revisions = append(revisions, values(s.ok("-C "+dir+" log --json "+name), "block")...)
		}
		for _, at := range revisions {
			for _, table := range []string{"shop.item", "stall.item", "aergo_contract.current"} {
				line := "-C " + dir + " query SELECT~*~FROM~" + table + " --json --at " + at
				if status, out := s.run(line); status == 0 { // otherwise the contract is not deployed yet
					said.Output[line] = out
				}
			}
		}
	}
	s.write("answers.json", must(json.Marshal(said)))
	s.freeze(private0, "answers.json", "private/.aergo/db", "nested/.aergo/db")
}

func TestMigrationKeepsTheHistoryOfPrivateBranches(t *testing.T) {
	afterArchive(t, private0, 1, func(s shell, old answers) {
		for dir, key := range map[string]string{"private": "default", "nested": "ben"} {
			check(os.Rename(s.path(dir), s.path("old-"+dir)))
			s.ok("migrate old-"+dir+" "+dir+" --key "+key, "was a private branch", "cherry-pick", "tag v2")
		}
		if len(old.Output) < 50 {
			s.Errorf("only %d queries are recorded", len(old.Output))
		}
		for line, want := range old.Output {
			if got := s.ok(line); got != want {
				s.Errorf("%s:\n%s\nthe old program:\n%s", line, got, want)
			}
		}

		s.ok("-C nested call shop.sell sku=tea n=1")
		s.ok("-C nested gc")
		s.ok("-C nested git export ../git")
		s.ok("git verify git --ledger " + s.field("-C nested status", "ledger"))
		s.ok("-C nested proof row shop.item tea --at v1 -o ../row.proof")
		s.ok("-C nested proof verify ../row.proof")
		s.ok("clone nested copy --verify full --key ben")

		s.ok("-C private merge draft --disclose")
		s.fails("-C private merge main --into early", "no right to write") // the origin's writers have none here
		s.ok("-C private rebase main --into early --yes")
		s.ok("-C private verify --full")
	})
}

func TestMigratedPrivateBranchStaysPrivate(t *testing.T) {
	afterArchive(t, private0, 1, func(s shell, _ answers) {
		s.ok("migrate private new", "the origin revoked eve")
		for _, ofOrigin := range []string{"bob", "ann", "peer"} {
			s.fails("clone new copy --key "+ofOrigin, "AG0501")
		}
		s.ok("clone new copy --key ben --verify full")
		if names := values(s.ok("-C copy branch --all --json"), "name"); len(names) != 1 {
			s.Errorf("the reader of main has got the branches %v", names)
		}

		s.ok("-C new request enable")
		s.fails("-C new query SELECT~*~FROM~shop.item --at merge-requests", "shop")
	})
}

func TestMigrationNamesUnfinishedMerges(t *testing.T) {
	t.Run("branch", func(t *testing.T) {
		afterStory0(t, 1, func(s shell, _ answers) {
			s.ok("migrate conflicted new", "aergo merge prices --into main --consistent")
			const price = "-C new query SELECT~price~FROM~shop.item~WHERE~sku='tea' --format csv"
			s.ok(price, "\n6\n")
			s.fails("-C new merge prices --into main --consistent --disclose", "conflict")
			s.ok("-C new resolve --theirs")
			s.ok(price, "\n5\n")

			s.ok("migrate private empty") // it has no block of its own
			s.ok("-C empty sql CREATE~TABLE~notes.note~(id~INTEGER~PRIMARY~KEY)")
		})
	})
	t.Run("block", func(t *testing.T) {
		afterArchive(t, private0, 1, func(s shell, _ answers) {
			out := s.ok("migrate private new", "the 1 that you had resolved")
			advice := regexp.MustCompile(`merge \w{64} --into main --consistent`).FindString(out)
			s.fails("-C new "+advice+" --disclose", "2 conflicts")
			s.ok("-C new resolve --theirs")
			s.ok("-C new query SELECT~sku,price~FROM~stall.item --format csv", "cake,12", "tea,11")
			s.ok("-C new verify --full")
		})
	})
}
