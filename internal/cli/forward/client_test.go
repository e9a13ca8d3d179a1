package forward

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/control"
)

// rightsOf has the Rights of some command lines of this test.
var rightsOf = map[string]Rights{
	"put docs /docs":  {HidesArguments: true, Trees: map[string]Access{"docs": Read}},
	"put . /docs":     {HidesArguments: true, Trees: map[string]Access{".": Read}},
	"put .. /docs":    {HidesArguments: true, Trees: map[string]Access{"..": Read}},
	"put a /":         {HidesArguments: true, Trees: map[string]Access{"a": Read}},
	"put a /docs":     {HidesArguments: true, Trees: map[string]Access{"a": Read}},
	"get /docs ./out": {HidesArguments: true, Trees: map[string]Access{"./out": Create}},
	"get /docs .":     {HidesArguments: true, Trees: map[string]Access{".": Create}},
	"get /docs":       {HidesArguments: true, NamedAfter: "/docs"},
	"get /post.sql":   {HidesArguments: true, NamedAfter: "/post.sql"},
	"git export out/": {Trees: map[string]Access{"out/": Everything}},
	"git export out":  {Trees: map[string]Access{"out": Everything}},
	"deploy post.sql": {Contracts: []string{"post.sql"}},
	"call --batch=-":  {TakesCalls: true},
	"call --csv=-":    {TakesCalls: true},

	"export keys/alice": {Files: map[string]Access{filepath.FromSlash("keys/alice"): Create}},
}

// session begins a command. The line has its arguments, and its own flags as --name=value.
func session(t *testing.T, verb, line, stdin string) *clientSession {
	c := &Client{Rights: rightsOf[verb+" "+line], Flags: map[string][]string{}, Stdin: strings.NewReader(stdin), InSight: func(string) error { return nil }}
	c.Args = strings.Fields(filepath.FromSlash("bin/aergo --key keys/alice --passphrase-file=phrase " + verb + " " + line))
	for word := range strings.FieldsSeq(filepath.FromSlash(line)) {
		if name, value, _ := strings.Cut(word, "="); strings.HasPrefix(name, "--") {
			c.Flags[name[2:]] = []string{value}
		} else {
			c.Arguments = append(c.Arguments, word)
		}
	}
	n := newSession(c)
	t.Cleanup(n.close)
	return n
}

func refuses(n *clientSession, do, path string, flag int) bool {
	_, err := n.serve(control.Message{Do: do, Name: filepath.FromSlash(path), N: int64(flag)})
	return fault.Is(err, fault.PermissionDenied)
}

func TestDaemonGetsOnlyTheFilesOfTheCommand(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("post.sql", []byte("LANGUAGE WASM AS 'a.wasm'; SELECT 'b.wasm'"), 0o600); err != nil {
		t.Fatal(err)
	}
	linked := os.Symlink(t.TempDir(), "link") == nil // Windows needs a privilege
	for _, c := range []struct {
		verb, line, path string
		flag             int
		refused          bool
	}{
		{"put", "docs /docs", "docs/a", os.O_RDONLY, false},
		{"put", ". /docs", "a", os.O_RDONLY, false},
		{"get", "/docs ./out", "out/a", os.O_RDWR, false},
		{"git export", "out/", "out/config", os.O_RDWR, false},
		{"export", "keys/alice", "keys/alice", os.O_RDWR, false},
		{"deploy", "post.sql", "a.wasm", os.O_RDONLY, false},
		{"call", "inbox.take --row=note=@proof", "proof", os.O_RDONLY, false},
		{"give", "1234 --output=post.sql", "post.sql", os.O_WRONLY, false},
		{"put", "docs /docs", "docs/../secret", os.O_RDONLY, true},
		{"put", ".. /docs", "../../secret", os.O_RDONLY, true},
		{"put", ". /docs", "../secret", os.O_RDONLY, true},
		{"put", ". /docs", "link/secret", os.O_RDONLY, linked},
		{"put", "a /", "//secret", os.O_RDONLY, true},
		{"put", "a /docs", "/docs/secret", os.O_RDONLY, true},
		{"put", "docs /docs", "docs/a", os.O_TRUNC, true},
		{"put", "docs /docs", "docs/a", os.O_RDWR | os.O_EXCL, true},
		{"get", "/docs", "docs/../secret", os.O_RDWR, true},
		{"get", "/docs .", "post.sql", os.O_RDWR, true},
		{"get", "/post.sql", "post.sql", os.O_RDONLY, true},
		{"git export", "out", "out/../secret", os.O_RDWR, true},
		{"deploy", "post.sql", "post.sql", os.O_RDWR, true},
		{"deploy", "post.sql", "other.sql", os.O_RDONLY, true},
		{"deploy", "post.sql", "b.wasm", os.O_RDONLY, true},
		{"commit", "--message=post.sql", "post.sql", os.O_RDONLY, true},
		{"status", "", "status", os.O_RDONLY, true},
		{"status", "", "keys/alice", os.O_RDONLY, true},
		{"status", "", "phrase", os.O_RDONLY, true},
		{"status", "", "bin/aergo", os.O_RDWR, true},
	} {
		if refuses(session(t, c.verb, c.line, ""), "open", c.path, c.flag) != c.refused {
			t.Errorf("%s %s: opening %s with flags %#x: refused should be %v", c.verb, c.line, c.path, c.flag, c.refused)
		}
	}
}

func TestDaemonGetsOnlyTheFilesOfABatch(t *testing.T) {
	t.Chdir(t.TempDir())
	earlier := strings.Repeat(strings.Repeat("x", 1<<20)+"\n", maxPiped>>20+2)
	for line, batch := range map[string]string{"--batch=-": earlier + `{"args": {"doc": "offer"}}`, "--csv=-": "id,doc\n1,offer\n"} {
		n := session(t, "call", line, batch)
		for err := error(nil); err == nil; {
			_, err = n.serve(control.Message{Do: "read", M: chunkSize})
		}
		if refuses(n, "listed", "offer", 0) || refuses(n, "open", "offer", os.O_RDONLY) || !refuses(n, "open", "offer", os.O_RDWR) {
			t.Errorf("%s: its file must be readable, and no more", line)
		}
		if !refuses(n, "listed", "off", 0) || !refuses(n, "open", "off", os.O_RDONLY) {
			t.Errorf("%s: the daemon gets another file", line)
		}
	}
}
