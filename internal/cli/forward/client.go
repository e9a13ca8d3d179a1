package forward

import (
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/peterh/liner"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/internal/server/tenant"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// textNamespaces has the commands that sign a text, with the namespace of their signatures: a report, and the tags of heads.
var textNamespaces = map[string]string{"aergo verify": sign.FileNamespace, "aergo git export": sign.GitNamespace, "aergo git push": sign.GitNamespace}

// connecting has the commands that log in at another server.
var connecting = []string{
	"aergo get", "aergo cat", "aergo fetch", "aergo follow", "aergo pull", "aergo push", "aergo sync", "aergo sync status", "aergo node use", "aergo node list", "aergo db password",
	"aergo merge", "aergo approve", "aergo request", "aergo request list", "aergo request show", "aergo request open", "aergo request comment", "aergo request reject", "aergo request withdraw",
}

// environment has the variables that the commands read.
var environment = [...]string{"AERGO_KEY", "NO_COLOR", "TERM", "TZ"}

// IsServed tells whether a daemon has the repository in a folder or above it.
func IsServed(dir string) bool {
	found, err := repo.Find(dir)
	if err != nil {
		return false
	}
	c, err := Dial(found)
	if c == nil || err != nil {
		return false
	}
	_ = c.Close()
	return true
}

// Dial connects to the daemon that has the repository in a folder. Without one it gives nil.
func Dial(dir string) (net.Conn, error) {
	c, err := control.Dial(filepath.Dir(metadir.Path(dir, "socket")))
	if root := filepath.Join(dir, "..", ".."); c == nil && err == nil && tenant.Is(root) {
		c, err = control.Dial(filepath.Dir(metadir.Path(root, "socket")))
	}
	return c, err
}

// A Client is the user's side of a command that a daemon runs. It serves the daemon's requests for files, signatures and
// the terminal. It never sends private keys, nor files that the command line does not name, even if somebody has replaced
// the daemon's program.
type Client struct {
	Version string   // of this build
	Command string   // such as "aergo git export"
	Args    []string // the command line
	Dir     string   // the value of -C, to which paths are relative
	HasRows bool     // the command has --row, so it also works on a linked ledger
	Env     func(name string) string
	Keys    keyring.Keyring

	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Terminals      [3]bool // which of the three streams are terminals
}

// Run gives the command line to the daemon of a repository, and serves it until the command has run. It calls slow if the
// daemon does not answer.
func (c *Client) Run(conn net.Conn, repository string, signals <-chan os.Signal, slow func()) (status int, err error) {
	folder, err := os.Getwd()
	if err != nil {
		return 0, err
	}
	start := control.Start{Version: c.Version, Args: c.Args, Folder: folder, Repository: repository, Environment: map[string]string{}, Terminals: c.Terminals}
	for _, v := range environment {
		if value := c.Env(v); value != "" {
			start.Environment[v] = value
		}
	}
	n := &clientSession{Client: c, files: map[int64]File{}, last: 2, keys: map[string]crypto.Signer{}}
	defer n.close()
	return control.Run(conn, start, signals, n.serve, slow)
}

func (c *Client) path(p string) string { return ResolvePath(c.Dir, p) }

// clientSession has what a Client has opened for the daemon.
type clientSession struct {
	*Client

	line   shell.LineEditor // line editor of the SQL shell, or nil
	mu     sync.Mutex
	files  map[int64]File           // open, by number
	last   int64                    // last number of an open file; the first numbers are the standard streams
	made   []string                 // new folders
	keys   map[string]crypto.Signer // open, by name
	ledger [32]byte                 // the ledger for which the command signs
}

// serve answers a request of the daemon.
func (n *clientSession) serve(m control.Message) (control.Message, error) {
	switch m.Do {
	case "read", "write", "seek", "sync", "close", "fstat":
		return n.stream(m)
	case "keys":
		list, err := n.publicKeys(m.Name, string(m.Data))
		return inJSON(list, err)
	case "erasehistory":
		return n.eraseHistory(m)
	case "edit", "prompt", "remember":
		return n.edit(m)
	case "sign":
		return n.sign(m.Name, m.Data)
	case "signtext":
		n.mu.Lock()
		key := n.keys[m.Name]
		n.mu.Unlock()
		namespace, text, _ := strings.Cut(string(m.Data), "\x00")
		if key == nil || textNamespaces[n.Command] != namespace {
			return control.Message{}, fault.New(fault.PermissionDenied, "", "aergo serve asked for the signature of a text that does not belong to this command, so this command refused to sign")
		}
		signature, err := sign.SignText(key, namespace, []byte(text))
		return control.Message{Data: signature}, err
	}
	const onlyNew = os.O_CREATE | os.O_EXCL
	if !n.mayAccess(m.Name, m.Do == "remove" || m.Do == "open" && int(m.N)&(os.O_WRONLY|os.O_RDWR|os.O_TRUNC) != 0 && int(m.N)&onlyNew != onlyNew) {
		return m, fault.New(fault.PermissionDenied, "", "aergo serve asked for %s, which is not a file named on this command line, so this command refused the request", m.Name)
	}
	var none control.Message
	switch m.Do {
	case "open":
		f, err := Disk{}.OpenFile(m.Name, int(m.N), fs.FileMode(m.M))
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
		if n.mayAccess(string(m.Data), false) && (Disk{}).Same(m.Name, string(m.Data)) {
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

// mayAccess tells whether the daemon may access a path. The command line must name the path, or the
// command must put the file beside such a path. changes is true if the access would overwrite or
// delete the file.
func (n *clientSession) mayAccess(path string, changes bool) bool {
	dir, base := filepath.Split(path)
	dir = filepath.Clean(dir)
	if !changes && strings.HasSuffix(base, ".sql") && strings.Contains(base, ".merged") && dir == filepath.Clean(n.path(".")) {
		return true // a merge writes contracts with both changes here
	}
	if path == n.path("stdin.jsonl.refused") {
		return true // of aergo call --batch -
	}
	for i, w := range n.Args {
		if flag, _, _ := strings.Cut(w, "="); i == 0 || namesSecret(flag) || namesSecret(n.Args[i-1]) {
			continue // the program, a private key or its passphrase
		}
		if _, value, ok := strings.Cut(w, "="); ok && strings.HasPrefix(w, "-") {
			w = value
		}
		if _, file, ok := strings.Cut(w, "="); ok && n.Command == "aergo whatif" { // --contract NAME=FILE
			w = file
		}
		if _, file, ok := strings.Cut(w, "=@"); ok && n.linked() { // --row ARG=@FILE
			w = file
		}
		w = n.path(w)
		switch {
		case path == w, path == w+".refused", path == w+".sig":
			return true
		case n.Command == "aergo contract new" && !changes && (path == w+".sql" || path == w+"_test.sql" || path == n.path("coin.sql")):
			return true // the contract and its tests, which may need the coin
		case n.Command == "aergo put" && !changes && isInside(w, path):
			return true // with -r
		case n.Command == "aergo get" && n.mayCreate(w, path):
			return true
		case n.Command == "aergo git export" && isInside(w, path):
			return true
		case n.Command == "aergo export" && dir == filepath.Clean(w): // a file for each table
			return true
		case !changes && strings.HasSuffix(w, ".sql") && (strings.HasSuffix(base, ".sql") && dir == filepath.Dir(w) || filepath.Clean(path) == filepath.Dir(w)):
			return true // the tests of a contract, and the contracts that it uses
		case !changes && strings.HasSuffix(base, ".wasm") && (strings.HasSuffix(w, ".sql") || n.Command == "aergo deploy"):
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

// mayCreate tells whether aergo get may create path. path must be the target or inside it. The target is a word of the command line,
// or the base name of that word.
func (n *clientSession) mayCreate(word, path string) bool {
	name, _, _ := strings.Cut(filepath.Base(word), "@")
	return slices.ContainsFunc([]string{word, n.path(name), n.path(filepath.Base(word))}, func(to string) bool {
		return path == to || isInside(to, path)
	})
}

// stream reads or writes an open file.
func (n *clientSession) stream(m control.Message) (control.Message, error) {
	var f any
	switch m.N {
	case 0:
		f = n.Stdin
	case 1:
		f = n.Stdout
	case 2:
		f = n.Stderr
	default:
		n.mu.Lock()
		f = n.files[m.N]
		n.mu.Unlock()
	}
	switch m.Do {
	case "read":
		if r, ok := f.(io.Reader); ok {
			p := make([]byte, min(m.M, chunkSize))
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
	open, ok := f.(File)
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

// publicKeys answers the requests of a remoteKeys.
func (n *clientSession) publicKeys(which, name string) ([]keyring.Key, error) {
	switch which {
	case "list":
		return n.Keys.List(), nil
	case "agent":
		return n.Keys.Agent(), nil
	case "own":
		return []keyring.Key{n.Keys.Own(name)}, nil
	case "known":
		return []keyring.Key{n.Keys.Known(name)}, nil
	case "find":
		k, err := n.Keys.Find(name)
		return []keyring.Key{k}, err
	case "line":
		line, err := n.Keys.PublicLine(name)
		return []keyring.Key{{Line: line}}, err
	case "open":
		key, err := n.Keys.Open(name)
		if err != nil {
			return nil, err
		}
		n.mu.Lock()
		defer n.mu.Unlock()
		n.keys[name] = key
		return []keyring.Key{{Line: keys.PublicLine(key, "")}}, nil
	}
	return nil, fmt.Errorf("aergo serve asked for keys by %q, which this version does not know", which)
}

// sign signs for one ledger, and only for a purpose that this program knows. So a daemon cannot get
// a signature for anything else. what has the ledger id, the hash and the purpose.
func (n *clientSession) sign(name string, what []byte) (control.Message, error) {
	if len(what) < 64 {
		return control.Message{}, fs.ErrInvalid
	}
	ledger, hash, purpose := [32]byte(what[:32]), [32]byte(what[32:64]), sign.Purpose(what[64:])
	n.mu.Lock()
	key := n.keys[name]
	if n.ledger == [32]byte{} && purpose != sign.PurposeSession {
		n.ledger = ledger
	}
	other := n.ledger != ledger && n.Command != "aergo give" && n.Command != "aergo node use" && !n.linked() // these also sign for the origin or the hub
	if purpose == sign.PurposeSession {                                                                      // a session signature belongs to no ledger
		other = !n.linked() && !slices.Contains(connecting, n.Command)
	}
	n.mu.Unlock()
	if key == nil || other || !purpose.Known() {
		return control.Message{}, fault.New(fault.PermissionDenied, "", "aergo serve asked for a signature that does not belong to this command (%q for ledger %x)", string(purpose), ledger[:4])
	}
	s, err := sign.Sign(key, purpose, ledger, hash)
	return control.Message{Data: s.Bytes}, err
}

// linked tells whether the command also works on a linked ledger.
func (n *clientSession) linked() bool {
	return slices.Contains([]string{"aergo link add", "aergo link relay", "aergo send"}, n.Command) || n.HasRows
}

// eraseHistory removes statements from the history of the SQL shell. Only aergo erase may do that.
func (n *clientSession) eraseHistory(m control.Message) (control.Message, error) {
	var values []string
	if n.Command != "aergo erase" || json.Unmarshal(m.Data, &values) != nil {
		return control.Message{}, fs.ErrInvalid
	}
	removed, err := shell.EraseHistory(n.Env, values)
	return control.Message{N: int64(removed)}, err
}

// edit reads lines for the SQL shell.
func (n *clientSession) edit(m control.Message) (control.Message, error) {
	var none control.Message
	if m.Do == "edit" {
		if n.line = shell.NewLineEditor(n.Stdin, n.Terminals[1], n.Env); n.line != nil {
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
	var w shell.Words
	if err := json.Unmarshal(m.Data, &w); err != nil {
		return none, err
	}
	line, err := n.line.Prompt(m.Name, w)
	if errors.Is(err, liner.ErrPromptAborted) {
		return control.Message{N: aborted}, nil
	}
	return control.Message{Data: []byte(line)}, err
}

func (n *clientSession) close() {
	if n.line != nil {
		_ = n.line.Close()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, f := range n.files {
		_ = f.Close()
	}
}
