package cli

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestTortureBitRot damages one file of a folder with a ledger, its keys, its store, a bundle and a proof. Then each question gets the
// right answer or an error with a code, and a new block is valid. The short form damages one file of each kind once. The long form
// goes on with all files for AERGO_SOAK.
func TestTortureBitRot(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s, rng := newScene(t), rand.New(rand.NewPCG(seed.New(t), 0))
	for _, a := range tortureStories(t)["rot"] {
		status, said := s.run(a.line)
		s.ended(a, status, said)
	}
	const query = "-C shop query SELECT·*·FROM·shop.item"
	questions := []struct {
		files string // asked after damage in these files
		line  string
		exact bool // settings have no checksum, so a flipped bit can be another setting
	}{
		{"^shop/", query, true},
		{"^shop/.*/db/", query + " --at eu~1", true},
		{"^shop/.*/db/", "-C shop query SELECT·*·FROM·log()", true},
		{"^shop/.*/(db|files)/", "-C shop cat /papers/prices.csv", true},
		{`^shop\.bundle`, "clone shop.bundle copy -q", false},
		{"^bucket/", "clone bucket/shop copy -q", false},
		{`^shop\.bundle|^bucket/`, "-C copy query SELECT·*·FROM·shop.item", true},
		{`^shop\.bundle|^bucket/`, "-C copy cat /papers/prices.csv", true},
		{`^tea\.proof`, "-C shop proof verify ../tea.proof", true},
		{"^keys/", "key list", false},
		{"/banned", "-C shop ban", false},
		{"/config", "-C shop config", false},
		{"/remotes", "-C shop remote", false},
		{"/tokens", "-C shop token", false},
		{"/hooks/", "-C shop on", false},
		{"/links/", "-C shop link", false},
		{"/previous", "-C shop switch -", false},
	}
	whole, want := s.picture(), map[string]string{}
	for _, q := range questions {
		if strings.HasPrefix(q.line, "clone") {
			s.check(os.RemoveAll(filepath.Join(s.dir, "copy")))
		}
		status, said := s.answer(q.line)
		s.ended(act{line: q.line}, status, said)
		want[q.line] = said
	}
	kinds := map[string][]string{}
	for _, path := range slices.Sorted(maps.Keys(whole)) {
		if len(whole[path]) > 0 && regexp.MustCompile(`^(shop|keys/default|bucket/|tea\.)`).MatchString(path) {
			if strings.Contains(path, ".db") && !strings.Contains(path, "/work/0/shop-") {
				continue // a working tree that the query does not need
			}
			kind := regexp.MustCompile(`\w+-[0-9a-f]{16}|[0-9a-f]*\d[0-9a-f]*`).ReplaceAllString(path, "N")
			kinds[kind] = append(kinds[kind], path)
		}
	}
	tried, noticed, until := 0, 0, time.Now().Add(tortureLength())
	for round := 0; round == 0 || time.Now().Before(until); round++ {
		for _, kind := range slices.Sorted(maps.Keys(kinds)) {
			path := kinds[kind][rng.IntN(len(kinds[kind]))]
			if s.restore(whole); strings.Contains(path, "/work/") {
				s.run(query) // copied working trees are never read, so it makes new ones
			}
			data, err := os.ReadFile(filepath.Join(s.dir, path))
			s.check(err)
			at, how := rng.IntN(len(data)), "a flipped bit"
			switch row, draw := bytes.LastIndex(data, []byte("tea")), rng.IntN(6); {
			case row >= 0 && (round == 0 || draw == 2): // where it hurts
				at = row
				data[at] ^= 1
			case draw == 0:
				data, how = data[:at], "a cut"
			case draw == 1:
				how = "zeros"
				clear(data[at:min(len(data), at+512)])
			default:
				data[at] ^= 1 << rng.IntN(8)
			}
			s.check(os.WriteFile(filepath.Join(s.dir, path), data, 0o600))
			refused := false
			ask := func(line string, exact bool) (status int) {
				status, said := s.answer(line)
				if status == 0 && exact && said != want[line] || status != 0 && (status == 70 || !strings.Contains(said, "✗ AG")) {
					t.Errorf("%s at byte %d of %d of %s: aergo %s: status %d\n%.900s\nwant an error with a code, or\n%s", how, at, len(whole[path]), path, line, status, said, want[line])
				}
				refused = refused || status != 0
				return status
			}
			for _, q := range questions {
				if regexp.MustCompile(q.files).MatchString(path) {
					ask(q.line, q.exact)
				}
			}
			if strings.Contains(path, "/") && ask("-C shop call shop.sell sku=tea n=1", false) == 0 {
				// Verification may find the old damage of the ledger's own files, but no other.
				if status := ask("-C shop verify --full", false); status != 0 && !regexp.MustCompile("/(db|files)/|^bucket/").MatchString(path) {
					t.Errorf("%s at byte %d of %s: after a call, verify ends with status %d", how, at, path, status)
				}
			}
			if tried++; refused {
				noticed++
			}
		}
	}
	t.Logf("kinds: %v", slices.Sorted(maps.Keys(kinds)))
	t.Logf("counted: %d damaged files of %d kinds; %d times a command refused, and the other times no answer depended on the damage", tried, len(kinds), noticed)
	if noticed == 0 {
		t.Error("no damage was noticed: the test is too tame")
	}
}

// answer is like run, but without the notes of a command that succeeds.
func (s *scene) answer(line string) (status int, said string) {
	var out, notes bytes.Buffer
	if status = Run(s.Context(), append([]string{"aergo"}, s.args(line)...), strings.NewReader(""), &out, &notes, s.env); status != 0 {
		return status, notes.String()
	}
	return 0, out.String()
}
