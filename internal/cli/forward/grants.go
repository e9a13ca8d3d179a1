package forward

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/aergo-git/aergo-git/internal/tool/importer"
)

// access is a set of things that a daemon may do with a path. Each of them includes a look at its metadata.
type access int

const (
	read   access = 1 << iota // the file, or the names in the folder
	create                    // where nothing is
	change                    // overwrite or delete

	write      = create | change
	everything = read | write
)

// grants has the files that a command line offers to a daemon. Its paths are resolved against -C.
type grants struct {
	dir   string
	files map[string]access
	trees map[string]access // for all that is below a folder
	get   string            // the ledger's path, if aergo get derives the name of its file from that

	contracts []*listing // they name modules
	batch     *listing   // it names the files of calls; may be nil
}

// grantsOf decides what a command needs. Only the ledger knows whether doc=offer.pdf names a file, so each argument and each value
// of the command's own flags may be read. Only outputs may be written.
func grantsOf(c *Client) *grants {
	g := &grants{dir: c.Dir, files: map[string]access{}, trees: map[string]access{}}
	words := c.Arguments
	word := func(i int) string { return append(slices.Clip(words), "", "")[i] }
	switch strings.TrimPrefix(c.Command, "aergo ") {
	case "put":
		words = words[:max(len(words)-1, 0)] // the last is a path in the ledger
		for _, w := range words {
			g.allowTree(w, read)
		}
	case "get":
		if g.allowTree(word(1), create); word(1) == "" {
			g.get = word(0)
		}
		words = nil
	case "store recipients": // it names only keys
		return g
	case "export":
		g.allow(word(0), create)
	case "git export":
		g.allowTree(word(0), everything)
	case "bundle create":
		g.allow(word(0), write)
	case "archive":
		g.allow(word(1), write)
	case "contract new":
		g.allow(word(0)+".sql", create)
		g.allow(word(0)+"_test.sql", create)
		g.allow("coin.sql", create) // it looks whether the tests have their coin
	case "import":
		for _, suffix := range importer.SideFiles {
			g.files[linkTarget(g.path(word(0)))+suffix] |= read
		}
	case "deploy", "contract diff":
		g.addContracts(words...)
	case "whatif":
		g.addContracts(pathsIn(c.flag("contract"))...)
	case "call":
		g.addCall(c)
	}
	for name, values := range c.Flags {
		switch name {
		case "output", "refused":
			g.allow(c.flag(name), write)
		case "report":
			g.allow(c.flag(name), create)
			g.allow(c.flag(name)+".sig", create)
		case "check":
			g.allow(c.flag(name), read)
			g.allow(c.flag(name)+".sig", read)
		case "message":
		case "decrypt-with", "recipient": // they may name private keys, which stay with the client
		default:
			words = slices.Concat(words, values)
		}
	}
	for _, w := range words {
		for _, path := range pathsIn(w) {
			g.allow(path, read)
		}
	}
	return g
}

// pathsIn returns the files that a word can name: FILE, file://FILE, NAME=FILE or NAME=@FILE.
func pathsIn(word string) []string {
	_, value, _ := strings.Cut(word, "=")
	return []string{word, strings.TrimPrefix(word, "file://"), value, strings.TrimPrefix(value, "@")}
}

func (g *grants) addContracts(files ...string) {
	for _, file := range files {
		g.contracts = append(g.contracts, newListing(g.dir, file))
	}
}

func (g *grants) addCall(c *Client) {
	for _, file := range textsOf([]byte(c.flag("args"))) {
		g.allow(file, read)
	}
	for _, flag := range []string{"batch", "csv"} {
		file := c.flag(flag)
		if file == "" {
			continue
		}
		g.batch = newListing(g.dir, file)
		g.batch.format, g.batch.jsonLines = c.Format, flag == "batch"
		if file == "-" {
			file = "stdin.jsonl"
		}
		g.allow(file+".refused", write)
	}
}

// textsOf returns the strings among the values of a JSON object.
func textsOf(object []byte) (texts []string) {
	var values map[string]any
	_ = json.Unmarshal(object, &values) // the command reports what is wrong
	for _, v := range values {
		if text, ok := v.(string); ok {
			texts = append(texts, text)
		}
	}
	return texts
}

func (g *grants) listings() []*listing {
	if g.batch != nil {
		return []*listing{g.batch}
	}
	return g.contracts
}

func (g *grants) path(name string) string { return ResolvePath(g.dir, name) }

func (g *grants) allow(name string, a access) {
	if name != "" {
		g.files[g.path(name)] |= a
		g.files[filepath.Clean(g.path(name))] |= a
	}
}

func (g *grants) allowTree(name string, a access) {
	if g.allow(name, a); name != "" {
		g.trees[filepath.Clean(g.path(name))] |= a
	}
}

// created leaves to the daemon what it has made.
func (g *grants) created(path string) {
	if g.inTrees(path) != everything {
		g.files[path], g.trees[filepath.Clean(path)] = everything, everything
	}
}

// of returns what the daemon may do with a path.
func (g *grants) of(path string) access {
	a := g.files[path] | g.inTrees(path)
	if name := filepath.Base(path); path == g.path(name) && g.isDerived(name) {
		a |= create
	}
	if strings.HasSuffix(path, ".wasm") && slices.ContainsFunc(g.contracts, func(l *listing) bool { return l.namesModule(path) }) {
		a |= read
	}
	return a
}

// inTrees returns the access that the folders above a path give. Neither ".." nor a symbolic link leads out of them.
func (g *grants) inTrees(path string) (a access) {
	for len(g.trees) > 0 && path == filepath.Clean(path) && path != filepath.Dir(path) && filepath.Base(path) != ".." && !isLink(path) {
		path = filepath.Dir(path)
		a |= g.trees[path]
	}
	return a
}

// isDerived tells whether a command may choose this name for a new file in the current folder. A merge writes contracts with both
// changes, and aergo get takes the name from its argument and the ending from the ledger.
func (g *grants) isDerived(name string) bool {
	stem := strings.TrimSuffix(name, filepath.Ext(name))
	if strings.HasSuffix(name, ".sql") && strings.Contains(stem, ".merged") {
		return true
	}
	if stem == "" {
		stem = name
	}
	return strings.Contains(norm.NFC.String(g.get), stem)
}

func isLink(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode().Type() == fs.ModeSymlink
}

// linkTarget returns the file to which a symbolic link leads, and any other path as it is.
func linkTarget(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil && isLink(path) {
		return target
	}
	return path
}

// toWrite returns the access that writing or deleting a path needs.
func toWrite(path string) access {
	if _, err := os.Lstat(path); err != nil {
		return create
	}
	return change
}
