package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/testing/ssotest"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

// An act is a line of a story in testdata/torture: the arguments of one command, in which · stands for a space. Before them may stand
//
//	NAME =  the first id, account or key that the command prints replaces NAME in later lines
//	&       the command is a server, which runs during each later command; its address replaces SERVER. "& off" ends that
//	!       the command ends with status 1
//	~       the command works in several steps: a fault can leave some of them done, and the same command does the rest
//	?       like ~, but a second run completes only the ledger: a setting or a second file can be missing
//	*       the command works in several steps, and the user must look what is left to do: only the ledgers must be valid
//	.       the command only prepares later ones, and is not disturbed; see also prepare
//
// In "SERVER COMMAND | COMMAND" the server suffers. When it is ready, the second command runs undisturbed, and its status counts.
// Then the server gets an interrupt. A story whose name begins with long- plays only in the long form.
type act struct{ mark, line string }

func (a act) suffers() bool { return a.mark != "&" && a.mark != "." && !strings.HasSuffix(a.mark, "=") }

func tortureStories(t *testing.T) map[string][]act {
	t.Helper()
	files, _ := filepath.Glob("testdata/torture/*.txt")
	stories, form := map[string][]act{}, regexp.MustCompile(`(?m)^(?:([A-Z]+ =|[&!~?*.]) )?([^#\n].*)$`)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		name := strings.TrimSuffix(filepath.Base(file), ".txt")
		for _, m := range form.FindAllStringSubmatch(string(text), -1) {
			stories[name] = append(stories[name], act{m[1], m[2]})
		}
	}
	return stories
}

// allVerbs returns the names of all verbs that do something, such as "branch" and "branch protect".
func allVerbs() (names []string) {
	var add func(string, []*cmdline.Command)
	add = func(parent string, list []*cmdline.Command) {
		for _, c := range list {
			if add(parent+c.Name+" ", c.Subcommands); !cmdline.IsFamily(c) {
				names = append(names, parent+c.Name)
			}
		}
	}
	add("", commands(&command.Context{}))
	return names
}

func (a act) verb(verbs []string) (verb string) {
	line := regexp.MustCompile(`^-C \S+ `).ReplaceAllString(a.line, "") + " "
	for _, v := range verbs {
		if strings.HasPrefix(line, v+" ") && len(v) > len(verb) {
			verb = v
		}
	}
	return verb
}

// TestTortureHasEveryVerb fails when a verb is in no story of TestTortureVerbs, unless this test or the page on reliability says why.
func TestTortureHasEveryVerb(t *testing.T) {
	// These verbs change no ledger, key or setting. Some write a file that the user names.
	const reads = `key list, key show, demo, request show, sync, sync status, remote, remote list, export, query, status, ls, get, cat,
		log, reflog, grep, show, diff, blame, bisect, whatif, events, on list, contract list, contract get, contract show, contract diff, contract abi,
		test, conflicts, identity list, identity show, peers, peers list, node list, store check, token, token list, dd show, dd log,
		dd verify, verify, proof row, proof file, proof tx, proof consistency, proof verify, proof promise, licence answer, licence check, bundle verify,
		stamp list, stamp keep, git verify, git allowed-signers, link, link list, access, team, team list, device, device list, db list, activity, explain, completion, version, help`
	page, err := os.ReadFile("../../docs/explanation/reliability.md")
	if err != nil {
		t.Fatal(err)
	}
	_, leftOut, _ := strings.Cut(string(page), "These verbs write, but are in no story")
	leftOut, _, _ = strings.Cut(leftOut, "\n\n")
	verbs, tortured := allVerbs(), map[string]bool{}
	for name, story := range tortureStories(t) {
		for _, a := range story {
			for line := range strings.SplitSeq(a.line, " | ") {
				if name != "rot" && a.suffers() {
					tortured[act{line: line}.verb(verbs)] = true
				}
			}
		}
	}
	reading := regexp.MustCompile(`,\s+`).Split(reads, -1)
	for _, verb := range verbs {
		if named := strings.Contains(leftOut, "`"+verb+"`"); named && tortured[verb] {
			t.Errorf("aergo %s is in a story, but the page on reliability says that it is in none", verb)
		} else if !named && !tortured[verb] && !slices.Contains(reading, verb) {
			t.Errorf("aergo %s is in no story of testdata/torture. Add a line there, or list the verb here if it only reads", verb)
		}
	}
	t.Logf("counted: %d of %d verbs are in a story", len(tortured), len(verbs))
}

// tortureLength is how long a torture goes on. Zero is the short form.
func tortureLength() time.Duration {
	d, _ := time.ParseDuration(os.Getenv("AERGO_SOAK"))
	return d
}

// A scene is a folder with ledgers and keys, in which a story plays.
type scene struct {
	*testing.T
	dir    string
	names  map[string]string // see act
	server string            // the line of the server, if the story has come to it
}

func newScene(t *testing.T) *scene {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	s := &scene{T: t, dir: dir, names: map[string]string{
		"SHOP": mustAbs(t, "../tool/templates/shop.sql"), "PORT": strconv.Itoa(firstPort + int(portsUsed.Add(1))),
	}}
	s.check(err)
	s.restore(picture{"prices.csv": []byte("sku,price\na,1\nb,2\n"), "untidy.sql": []byte("DIALECT 1;create table t(id integer primary key);")})
	return s
}

func (s *scene) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *scene) args(line string) []string {
	args := strings.Fields(line)
	for i, arg := range args {
		args[i] = regexp.MustCompile(`\b[A-Z]{2,}\b`).ReplaceAllStringFunc(strings.ReplaceAll(arg, "·", " "), func(name string) string {
			if value, ok := s.names[name]; ok {
				return value
			}
			return name
		})
	}
	if args[0] != "-C" {
		args = append([]string{"-C", "."}, args...)
	}
	args[1] = filepath.Join(s.dir, args[1])
	return args
}

func (s *scene) env(name string) string {
	return map[string]string{"AERGO_KEYS": filepath.Join(s.dir, "keys"), "HOME": s.dir}[name]
}

// run runs a command in this process.
func (s *scene) run(line string) (status int, said string) {
	defer s.serve()()
	return s.runAlone(line, patience)
}

// patience is how long a command may take before the test interrupts it.
const patience = 2 * time.Minute

// runAlone is run without the server of the story. It interrupts the command after some time.
func (s *scene) runAlone(line string, after time.Duration) (status int, said string) {
	ctx, cancel := context.WithTimeout(context.Background(), after)
	defer cancel()
	var out bytes.Buffer
	return Run(ctx, append([]string{"aergo"}, s.args(line)...), strings.NewReader(""), &out, &out, s.env), out.String()
}

// prepare plays a line with the mark ".". The later commands show whether it has worked. Besides commands, it knows
//
//	cp FROM TO          copies a folder
//	mkdir FOLDER        makes a folder
//	write FILE LINE…    writes a file
//	until WORD COMMAND  repeats a command until it prints the word
//	company             starts the login server of a company, whose address replaces COMPANY
func (s *scene) prepare(line string) {
	switch words := s.args(line)[2:]; words[0] {
	case "cp":
		p := s.picture()
		for path, data := range maps.Clone(p) {
			if rest, ok := strings.CutPrefix(path, words[1]+"/"); ok {
				p[words[2]+"/"+rest] = data
			}
		}
		s.restore(p)
	case "mkdir":
		s.check(os.Mkdir(filepath.Join(s.dir, words[1]), 0o700))
	case "write":
		path := filepath.Join(s.dir, words[1])
		s.check(os.MkdirAll(filepath.Dir(path), 0o700))
		s.check(os.WriteFile(path, []byte(strings.Join(words[2:], "\n")+"\n"), 0o600))
	case "until":
		defer s.serve()()
		for end, said := time.Now().Add(patience), ""; !strings.Contains(said, words[1]); time.Sleep(100 * time.Millisecond) {
			if _, said = s.runAlone(strings.SplitN(line, " ", 3)[2], patience); time.Now().After(end) {
				s.Fatalf("%s: %s", line, said)
			}
		}
	case "company":
		company := ssotest.New("sales")
		server := httptest.NewServer(company)
		s.Cleanup(server.Close)
		company.URL, s.names["COMPANY"] = server.URL, server.URL
	default:
		if status, said := s.run(line); status != 0 {
			s.Logf("aergo %s: status %d\n%s", line, status, said)
		}
	}
}

// serve starts the server of the story, if there is one.
func (s *scene) serve() (stop func()) {
	if s.server == "" {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	in, out := io.Pipe()
	go func() {
		Run(ctx, append([]string{"aergo"}, s.args(s.server)...), strings.NewReader(""), out, out, s.env)
		_ = out.Close()
	}()
	var said []byte
	for buf := make([]byte, 4096); ; {
		n, err := in.Read(buf)
		said = append(said, buf[:n]...)
		if m := regexp.MustCompile(`aergo clone (\S+)\s`).FindSubmatch(said); m != nil {
			s.names["SERVER"] = string(m[1])
			break
		} else if err != nil {
			cancel()
			s.Fatalf("the server has ended: %s", said)
		}
	}
	ended := make(chan struct{})
	go func() { _, _ = io.Copy(io.Discard, in); close(ended) }()
	return func() { cancel(); <-ended }
}

// ended checks the status of an undisturbed act.
func (s *scene) ended(a act, status int, said string) {
	s.Helper()
	if status != a.status() {
		s.Fatalf("aergo %s: status %d\n%s", a.line, status, said)
	}
	if name, ok := strings.CutSuffix(a.mark, " ="); ok {
		s.names[name] = regexp.MustCompile(`[0-9a-f]{64}|ag1\w+|ssh-ed25519 \S+`).FindString(said)
	}
}

func (a act) status() int { return strings.Count(a.mark, "!") }

// A picture has the bytes of all files of a scene by their paths. The path of a folder ends with a slash. It lacks the record by which
// a ledger recognizes a restored backup, so restoring a picture is like restoring a snapshot of the whole disk.
type picture map[string][]byte

func (s *scene) picture() picture {
	p := picture{}
	s.check(fs.WalkDir(os.DirFS(s.dir), ".", func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.IsDir() {
			p[path+"/"] = nil
		} else if err == nil && e.Type().IsRegular() && e.Name() != "PLACE" {
			p[path], err = os.ReadFile(filepath.Join(s.dir, path))
		}
		return err
	}))
	return p
}

func (s *scene) restore(p picture) {
	s.check(os.RemoveAll(s.dir))
	s.check(os.Mkdir(s.dir, 0o700))
	for _, path := range slices.Sorted(maps.Keys(p)) {
		if strings.HasSuffix(path, "/") {
			s.check(os.MkdirAll(filepath.Join(s.dir, path), 0o700))
		} else {
			s.check(os.WriteFile(filepath.Join(s.dir, path), p[path], 0o600))
		}
	}
}

var (
	// stored matches what is judged by opening the ledger, and caches.
	stored = lazyregexp.New(`^bucket/|^[^/]+\.git/|/\.aergo/(db[^/]*/|index/|work/|files/|git/|git-remotes/|links/[^/]+/[^/]+/|user$)`)
	// random matches what differs between two runs of a command.
	random = lazyregexp.New(`(?s)-----BEGIN.*-----END|[\w+/=-]{16,}|\d{4}-\d\d-\d\dT[\d:.+Z-]+`)
)

// isSetting tells whether a path is that of a key, or of a file in .aergo outside the ledger.
func isSetting(path string) bool {
	return (strings.HasPrefix(path, "keys/") || strings.Contains(path, "/.aergo/")) && !stored().MatchString(path)
}

// state describes each ledger and each other file in some folders of the scene, without what differs between two runs. It
// verifies the ledgers.
func (s *scene) state(folders map[string]bool) map[string]string {
	state := map[string]string{}
	for path, data := range s.picture() {
		top, _, _ := strings.Cut(path, "/")
		switch {
		case !folders[top]:
		case strings.HasSuffix(path, "/.aergo/") && !stored().MatchString(path):
			if text, err := describeLedger(filepath.Join(s.dir, path, "..")); err == nil {
				state[path] = text
			} else if strings.Contains(err.Error(), "published two heads") {
				state[path] = text + ", with two heads of one number"
			} else if fault.Is(err, "AG0914") {
				state[path] = "store attach was cut off"
			} else if !fault.Is(err, "AG0204") { // there is no ledger yet
				state[path] = "DAMAGED: " + err.Error()
			}
		case strings.HasSuffix(path, "/.aergo/lockbox"): // a key of random bytes
			state[path] = fmt.Sprintf("file: %d bytes", len(data))
		case strings.HasSuffix(path, "/.aergo/store.keys"): // its number, before the recipients, also counts interrupted attempts
			_, rest, _ := strings.Cut(string(data), `"recipients"`)
			state[path] = "file: " + random().ReplaceAllString(rest, "…")
		case !strings.HasSuffix(path, "/") && !stored().MatchString(path):
			state[path] = "file: " + random().ReplaceAllString(string(data), "…")
		}
	}
	return state
}

func describeLedger(dir string) (text string, err error) {
	r, err := repo.Open(dir, repo.Options{Bucket: bucket.Open})
	if err != nil {
		return "", err
	}
	defer r.Close()
	directory, err := r.Ledger().DD().Head()
	if err != nil {
		return "", err
	}
	text = fmt.Sprintf("directory #%d", directory.Block().Number)
	branches, err := r.Ledger().Branches()
	if err != nil {
		return "", err
	}
	for _, b := range branches {
		text += fmt.Sprintf(", %s #%d current=%v", b.Name, b.Number, b.Current)
	}
	for _, kind := range []string{"request/", "merge/"} {
		if err := r.Ledger().Store().Refs(kind, func(string, []byte) error { text += ", " + kind; return nil }); err != nil {
			return "", err
		}
	}
	_, err = r.Verify(context.Background(), audit.Options{Full: true})
	return text, err
}
