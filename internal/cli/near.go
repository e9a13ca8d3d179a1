package cli

import (
	"cmp"
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/peterh/liner"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/internal/server/tenant"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// alone has the commands that a daemon never runs, because they need no open repository or create
// one.
var alone = [...]string{
	"aergo init", "aergo clone", "aergo db create", "aergo login", "aergo bundle verify", "aergo git verify", "aergo git import", "aergo demo", "aergo serve", "aergo config", "aergo test", "aergo explain", "aergo completion", "aergo version", "aergo help",
	"aergo node join", "aergo node leave", "aergo key new", "aergo contract new", "aergo contract get", "aergo contract fmt", "aergo store check", "aergo store attach", "aergo store take", "aergo store cache", "aergo store detach",
}

// texts has the commands that sign a text, with the namespace of their signatures: a report, and the tags of heads.
var texts = map[string]string{"aergo verify": sign.FileNamespace, "aergo git export": sign.GitNamespace, "aergo git push": sign.GitNamespace}

// environment has the variables that the verbs read.
var environment = [...]string{"AERGO_KEY", "NO_COLOR", "TERM", "TZ"}

// forward lets the daemon of the repository run the command, if there is one. dir is the value of
// --repo. If done is true, the command has run, and a.status is its exit status.
func (a *app) forward(name, dir string) (done bool, err error) {
	if a.far != nil || slices.Contains(alone[:], name) {
		return false, nil
	}
	found, err := repo.Find(a.path(cmp.Or(dir, ".")))
	if err != nil {
		return false, nil // if the verb needs a repository, it will report the error itself
	}
	c, err := dial(found)
	if c == nil || err != nil {
		return false, err
	}
	if a.cmd != nil && a.cmd.Bool("read-only") {
		return false, errors.Join(c.Close(), usage(fault.UnknownFlag, "Leave --read-only out, or run the command on a copy.", "--read-only is not possible: aergo serve has the ledger open, and writes to its folder"))
	}
	a.status, err = a.hand(c, name, found)
	if errors.Is(err, control.ErrNobody) {
		a.status = 0
		return false, nil
	}
	return true, err
}

// isServed tells whether a daemon has the repository in a folder or above it.
func isServed(dir string) bool {
	found, err := repo.Find(dir)
	if err != nil {
		return false
	}
	c, err := dial(found)
	if c == nil || err != nil {
		return false
	}
	_ = c.Close()
	return true
}

// dial connects to the daemon that has the repository in a folder. Without one it gives nil.
func dial(dir string) (net.Conn, error) {
	c, err := control.Dial(filepath.Dir(inRepository(dir, "socket")))
	if root := filepath.Join(dir, "..", ".."); c == nil && err == nil && tenant.Is(root) {
		c, err = control.Dial(filepath.Dir(inRepository(root, "socket")))
	}
	return c, err
}

// hand gives the command line to a daemon and answers its questions until the command has run.
func (a *app) hand(c net.Conn, name, repository string) (status int, err error) {
	folder, err := os.Getwd()
	if err != nil {
		return 0, err
	}
	start := control.Start{Version: build(), Args: a.args, Folder: folder, Repository: repository, Environment: map[string]string{}, Terminals: [3]bool{a.inTerminal, a.outTerminal, a.errTerminal}}
	for _, v := range environment {
		if value := a.env(v); value != "" {
			start.Environment[v] = value
		}
	}
	signals := make(chan os.Signal, 1)
	if name == "aergo sql" && a.inTerminal { // the shell goes on after an interrupt
		signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
		defer signal.Stop(signals)
	} else {
		defer context.AfterFunc(a.ctx, func() { signals <- os.Interrupt })()
	}
	n := &answerer{a: a, verb: name, files: map[int64]file{}, last: 2, keys: map[string]crypto.Signer{}}
	defer n.close()
	return control.Run(c, start, signals, n.answer, a.hangs(repository))
}

// hangs returns a function that says which daemon does not answer.
func (a *app) hangs(dir string) func() {
	return func() {
		a.note("Waiting for %s, which has the ledger in %s open and does not answer. If it hangs, end its process.", cmp.Or(userOf(dir), "aergo serve"), dir)
	}
}

// answerer answers a daemon that runs a command. It never sends private keys, nor files that the
// command line does not name, even if somebody has replaced the daemon's program.
type answerer struct {
	a    *app
	verb string

	line   lineEditor // line editor of the SQL shell, or nil
	mu     sync.Mutex
	files  map[int64]file           // open, by number
	last   int64                    // last number of an open file; the first numbers are the standard streams
	made   []string                 // new folders
	keys   map[string]crypto.Signer // open, by name
	ledger [32]byte                 // the ledger for which the command signs
}

// answer answers a question of disk, farFile or farSigner.
func (n *answerer) answer(m control.Message) (control.Message, error) {
	switch m.Do {
	case "read", "write", "seek", "sync", "close", "fstat":
		return n.stream(m)
	case "keys":
		list, err := n.publicKeys(m.Name, string(m.Data))
		return inJSON(list, err)
	case "edit", "prompt", "remember":
		return n.edit(m)
	case "sign":
		return n.sign(m.Name, m.Data)
	case "signtext":
		n.mu.Lock()
		key := n.keys[m.Name]
		n.mu.Unlock()
		namespace, text, _ := strings.Cut(string(m.Data), "\x00")
		if key == nil || texts[n.verb] != namespace {
			return control.Message{}, fault.New(fault.PermissionDenied, "", "aergo serve asked for the signature of a text, which does not belong to this command")
		}
		signature, err := sign.SignText(key, namespace, []byte(text))
		return control.Message{Data: signature}, err
	}
	const onlyNew = os.O_CREATE | os.O_EXCL
	if !n.named(m.Name, m.Do == "remove" || m.Do == "open" && int(m.N)&(os.O_WRONLY|os.O_RDWR|os.O_TRUNC) != 0 && int(m.N)&onlyNew != onlyNew) {
		return m, fault.New(fault.PermissionDenied, "", "aergo serve asked for %s, which is not a file of this command line", m.Name)
	}
	var none control.Message
	switch m.Do {
	case "open":
		f, err := n.a.disk.OpenFile(m.Name, int(m.N), fs.FileMode(m.M))
		if err != nil {
			return none, err
		}
		n.mu.Lock()
		defer n.mu.Unlock()
		n.last++
		n.files[n.last] = f
		return control.Message{N: n.last}, nil
	case "stat":
		return infoJSON(os.Stat(m.Name))
	case "lstat":
		return infoJSON(os.Lstat(m.Name))
	case "same":
		if n.named(string(m.Data), false) && n.a.disk.Same(m.Name, string(m.Data)) {
			return control.Message{N: 1}, nil
		}
		return none, nil
	case "readdir":
		entries, err := os.ReadDir(m.Name)
		list := []*fileInfo{}
		for _, e := range entries {
			if info, err := e.Info(); err == nil { // else it was removed just now
				list = append(list, infoOf(info))
			}
		}
		return inJSON(list, err)
	case "mkdir":
		err := os.Mkdir(m.Name, fs.FileMode(m.M))
		if err == nil {
			n.mu.Lock()
			defer n.mu.Unlock()
			n.made = append(n.made, m.Name)
		}
		return none, err
	case "remove":
		n.mu.Lock()
		defer n.mu.Unlock()
		if slices.Contains(n.made, m.Name) {
			return none, os.RemoveAll(m.Name)
		}
		if err := os.Remove(m.Name); !errors.Is(err, fs.ErrNotExist) {
			return none, err
		}
		return none, nil
	}
	return none, fmt.Errorf("aergo serve asked for %q, which this version does not know", m.Do)
}

func inJSON(v any, err error) (control.Message, error) {
	if err != nil {
		return control.Message{}, err
	}
	data, err := json.Marshal(v)
	return control.Message{Data: data}, err
}

func infoJSON(info fs.FileInfo, err error) (control.Message, error) {
	if err != nil {
		return control.Message{}, err
	}
	return inJSON(infoOf(info), nil)
}

// named tells whether the daemon may access a path. The command line must name the path, or the
// verb must put the file beside such a path. changes is true if the access would overwrite or
// delete the file.
func (n *answerer) named(path string, changes bool) bool {
	dir, base := filepath.Split(path)
	dir = filepath.Clean(dir)
	if !changes && strings.HasSuffix(base, ".sql") && strings.Contains(base, ".merged") && dir == filepath.Clean(n.a.path(".")) {
		return true // a merge writes contracts with both changes here
	}
	if path == n.a.path("stdin.jsonl.refused") {
		return true // of aergo call --batch -
	}
	for i, w := range n.a.args {
		if flag, _, _ := strings.Cut(w, "="); i == 0 || namesSecret(flag) || namesSecret(n.a.args[i-1]) {
			continue // the program, a private key or its passphrase
		}
		if _, value, ok := strings.Cut(w, "="); ok && strings.HasPrefix(w, "-") {
			w = value
		}
		if _, file, ok := strings.Cut(w, "="); ok && n.verb == "aergo whatif" { // --contract NAME=FILE
			w = file
		}
		if _, file, ok := strings.Cut(w, "=@"); ok && n.linked() { // --row ARG=@FILE
			w = file
		}
		w = n.a.path(w)
		switch {
		case path == w, path == w+".refused", path == w+".sig":
			return true
		case n.verb == "aergo put" && !changes && isInside(w, path):
			return true // with -r
		case n.verb == "aergo get" && n.got(w, path):
			return true
		case n.verb == "aergo git export" && isInside(w, path):
			return true
		case n.verb == "aergo export" && dir == filepath.Clean(w): // a file for each table
			return true
		case !changes && strings.HasSuffix(w, ".sql") && (strings.HasSuffix(base, ".sql") && dir == filepath.Dir(w) || filepath.Clean(path) == filepath.Dir(w)):
			return true // the tests of a contract, and the contracts that it uses
		case !changes && strings.HasSuffix(base, ".wasm") && (strings.HasSuffix(w, ".sql") || n.verb == "aergo deploy"):
			if below, err := filepath.Rel(filepath.Dir(w), path); err == nil && filepath.IsLocal(below) {
				return true // the modules of a contract
			}
		}
	}
	return false
}

func namesSecret(flag string) bool {
	return slices.Contains([]string{"--key", "-key", "--passphrase-file", "-passphrase-file"}, flag)
}

// isInside tells whether path is below dir, and does not leave dir again by "..".
func isInside(dir, path string) bool {
	rest, ok := strings.CutPrefix(path, filepath.Clean(dir)+string(filepath.Separator))
	return ok && path == filepath.Clean(path) && filepath.IsLocal(rest)
}

// got tells whether aergo get may create path. path must be the target or inside it. The target is a word of the command line,
// or the base name of that word.
func (n *answerer) got(word, path string) bool {
	name, _, _ := strings.Cut(filepath.Base(word), "@")
	return slices.ContainsFunc([]string{word, n.a.path(name), n.a.path(filepath.Base(word))}, func(to string) bool {
		return path == to || isInside(to, path)
	})
}

// stream reads or writes an open file.
func (n *answerer) stream(m control.Message) (control.Message, error) {
	var f any
	switch m.N {
	case 0:
		f = n.a.stdin
	case 1:
		f = n.a.stdout
	case 2:
		f = n.a.err
	default:
		n.mu.Lock()
		f = n.files[m.N]
		n.mu.Unlock()
	}
	switch m.Do {
	case "read":
		if r, ok := f.(io.Reader); ok {
			p := make([]byte, min(m.M, farChunk))
			got, err := r.Read(p)
			if got > 0 && errors.Is(err, io.EOF) {
				err = nil // the next read returns the error again
			}
			return control.Message{Data: p[:got]}, err
		}
	case "write":
		if w, ok := f.(io.Writer); ok {
			wrote, err := w.Write(m.Data)
			return control.Message{N: int64(wrote)}, err
		}
	}
	open, ok := f.(file)
	if !ok || m.N <= 2 {
		return control.Message{}, fs.ErrInvalid
	}
	switch m.Do {
	case "seek":
		at, err := open.Seek(m.M, int(m.Data[0]))
		return control.Message{N: at}, err
	case "sync":
		return control.Message{}, open.Sync()
	case "fstat":
		return infoJSON(open.Stat())
	}
	n.mu.Lock()
	delete(n.files, m.N)
	n.mu.Unlock()
	return control.Message{}, open.Close()
}

// publicKeys answers questions about public keys, with the functions of the same names in
// keyring.go.
func (n *answerer) publicKeys(which, name string) ([]publicKey, error) {
	a := n.a
	switch which {
	case "list":
		return a.keys(), nil
	case "agent":
		return a.agentKeys(), nil
	case "own":
		return []publicKey{a.ownKey(name)}, nil
	case "known":
		return []publicKey{a.knownKey(name)}, nil
	case "find":
		k, err := a.findKey(name)
		return []publicKey{k}, err
	case "line":
		line, err := a.publicLine(name)
		return []publicKey{{Line: line}}, err
	case "open":
		key, err := a.openKey(name)
		if err != nil {
			return nil, err
		}
		n.mu.Lock()
		defer n.mu.Unlock()
		n.keys[name] = key
		return []publicKey{{Line: keys.PublicLine(key, "")}}, nil
	}
	return nil, fmt.Errorf("aergo serve asked for keys by %q, which this version does not know", which)
}

// sign signs for one ledger, and only for a purpose that this program knows. So a daemon cannot get
// a signature for anything else. what has the ledger id, the hash and the purpose.
func (n *answerer) sign(name string, what []byte) (control.Message, error) {
	if len(what) < 64 {
		return control.Message{}, fs.ErrInvalid
	}
	ledger, hash, purpose := [32]byte(what[:32]), [32]byte(what[32:64]), sign.Purpose(what[64:])
	n.mu.Lock()
	key := n.keys[name]
	if n.ledger == [32]byte{} && purpose != sign.PurposeSession {
		n.ledger = ledger
	}
	other := n.ledger != ledger && n.verb != "aergo give" && n.verb != "aergo node use" && !n.linked() // these also sign for the origin or the hub
	if purpose == sign.PurposeSession {                                                                // a session signature belongs to no ledger
		other = !n.linked() && !slices.Contains([]string{"aergo get", "aergo cat", "aergo fetch", "aergo pull", "aergo push", "aergo sync", "aergo sync status", "aergo node use", "aergo node list", "aergo db password"}, n.verb)
	}
	n.mu.Unlock()
	if key == nil || other || !purpose.Known() {
		return control.Message{}, fault.New(fault.PermissionDenied, "", "aergo serve asked for a signature that does not belong to this command (%q for ledger %x)", string(purpose), ledger[:4])
	}
	s, err := sign.Sign(key, purpose, ledger, hash)
	return control.Message{Data: s.Bytes}, err
}

// linked tells whether the command also works on a linked ledger.
func (n *answerer) linked() bool {
	return slices.Contains([]string{"aergo link add", "aergo link relay", "aergo send"}, n.verb) || n.a.cmd != nil && len(n.a.cmd.StringSlice("row")) > 0
}

// edit reads lines for the SQL shell.
func (n *answerer) edit(m control.Message) (control.Message, error) {
	var none control.Message
	if m.Do == "edit" {
		if n.line = n.a.terminalLine(); n.line != nil {
			none.N = 1
		}
		return none, nil
	}
	if n.line == nil {
		return none, fs.ErrInvalid
	}
	if m.Do == "remember" {
		n.line.Remember([]string{string(m.Data)})
		return none, nil
	}
	var w words
	if err := json.Unmarshal(m.Data, &w); err != nil {
		return none, err
	}
	line, err := n.line.Prompt(m.Name, w)
	if errors.Is(err, liner.ErrPromptAborted) {
		return control.Message{N: aborted}, nil
	}
	return control.Message{Data: []byte(line)}, err
}

func (n *answerer) close() {
	if n.line != nil {
		_ = n.line.Close()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, f := range n.files {
		_ = f.Close()
	}
}
