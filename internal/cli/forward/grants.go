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

// grants has the files that a command line offers to a daemon. Its paths are resolved against -C.
type grants struct {
	dir   string
	files map[string]Access
	trees map[string]Access // for all that is below a folder
	get   string            // the ledger's path, if aergo get derives the name of its file from that

	contracts []*listing // they name modules
	batch     *listing   // it names the files of calls; may be nil
}

// grantsOf decides what a command needs. Only the ledger knows whether doc=offer.pdf names a file, so each argument and each value
// of the command's own flags may be read. Only outputs may be written.
func grantsOf(c *Client) *grants {
	g := &grants{dir: c.Dir, files: map[string]Access{}, trees: map[string]Access{}}
	g.addDeclared(c)

	var words []string
	if !c.Rights.HidesArguments {
		words = c.Arguments
	}
	if !c.Rights.HidesFlags {
		words = slices.Concat(words, g.addFlags(c))
	}
	for _, word := range words {
		for _, path := range PathsIn(word) {
			g.allow(path, Read)
		}
	}
	return g
}

// addDeclared adds the files of the command's Rights.
func (g *grants) addDeclared(c *Client) {
	rights := c.Rights
	for path, access := range rights.Files {
		g.allow(path, access)
	}
	for path, access := range rights.Trees {
		g.allowTree(path, access)
	}
	for _, name := range rights.Imports {
		g.addImport(name)
	}
	if rights.TakesCalls {
		g.addCall(c)
	}
	g.addContracts(rights.Contracts...)
	g.get = rights.NamedAfter
}

// addImport adds what belongs to a file or a folder that is imported.
func (g *grants) addImport(name string) {
	for _, suffix := range importer.SideFiles {
		g.files[linkTarget(g.path(name))+suffix] |= Read
	}
	if info, err := os.Stat(g.path(name)); err != nil || !info.IsDir() {
		return
	}
	entries, _ := os.ReadDir(g.path(name)) // the command lists the folder too, and reports an error
	for _, entry := range entries {
		if importer.IsTableFile(entry.Name()) {
			g.allow(filepath.Join(name, entry.Name()), Read)
		}
	}
}

// addFlags adds the files of the flags that mean the same in all commands. It returns the values of the others.
func (g *grants) addFlags(c *Client) (words []string) {
	for name, values := range c.Flags {
		switch name {
		case "output", "refused":
			g.allow(c.flag(name), Write)
		case "report":
			g.allow(c.flag(name), Create)
			g.allow(c.flag(name)+".sig", Create)
		case "check":
			g.allow(c.flag(name), Read)
			g.allow(c.flag(name)+".sig", Read)
		case "message":
		case "decrypt-with", "recipient": // they may name private keys, which stay with the client
		default:
			words = slices.Concat(words, values)
		}
	}
	return words
}

func (g *grants) addContracts(files ...string) {
	for _, file := range files {
		g.contracts = append(g.contracts, newListing(g.dir, file))
	}
}

func (g *grants) addCall(c *Client) {
	for _, file := range textsOf([]byte(c.flag("args"))) {
		g.allow(file, Read)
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
		g.allow(file+".refused", Write)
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

func (g *grants) allow(name string, a Access) {
	if name != "" {
		g.files[g.path(name)] |= a
		g.files[filepath.Clean(g.path(name))] |= a
	}
}

func (g *grants) allowTree(name string, a Access) {
	if g.allow(name, a); name != "" {
		g.trees[filepath.Clean(g.path(name))] |= a
	}
}

// created leaves to the daemon what it has made.
func (g *grants) created(path string) {
	if g.inTrees(path) != Everything {
		g.files[path], g.trees[filepath.Clean(path)] = Everything, Everything
	}
}

// of returns what the daemon may do with a path.
func (g *grants) of(path string) Access {
	a := g.files[path] | g.inTrees(path)
	if name := filepath.Base(path); path == g.path(name) && g.isDerived(name) {
		a |= Create
	}
	if strings.HasSuffix(path, ".wasm") && slices.ContainsFunc(g.contracts, func(l *listing) bool { return l.namesModule(path) }) {
		a |= Read
	}
	return a
}

// inTrees returns the access that the folders above a path give. Neither ".." nor a symbolic link leads out of them.
func (g *grants) inTrees(path string) (a Access) {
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
func toWrite(path string) Access {
	if _, err := os.Lstat(path); err != nil {
		return Create
	}
	return change
}
