package cli

import (
	"cmp"
	"embed"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/repo"
)

// completeVerb is the hidden command that the scripts of `aergo completion` call. Its argument is
// the command line up to the cursor. It prints one candidate on each line, followed by a tab and a
// description. The last line can be :files or :dirs: then the shell completes names of files or
// folders.
const completeVerb = "__complete"

//go:embed completion
var completionScripts embed.FS

var shells = [...]string{"bash", "zsh", "fish", "powershell"}

func (a *app) completionCommand() *ucli.Command {
	return &ucli.Command{
		Name: "completion", Usage: "print the script that completes commands with the Tab key", ArgsUsage: "bash|zsh|fish|powershell", Category: "care",
		Action: func(c *ucli.Context) error {
			name := c.Args().First()
			if !slices.Contains(shells[:], name) {
				return fault.New(fault.InvalidArgument, suggest.JoinHints(suggest.DidYouMean(name, shells[:]), "aergo completion bash|zsh|fish|powershell"), "completion does not support the shell %s", name)
			}
			script, err := completionScripts.ReadFile("completion/" + name)
			if err != nil {
				return fmt.Errorf("reading the script for %s: %w", name, err)
			}
			_, err = a.Out.Write(script)
			return err
		},
	}
}

// candidate is a word that Tab can insert.
type candidate struct{ word, what string }

// typed is a command line up to the cursor.
type typed struct {
	path  []*ucli.Command
	args  []string
	flags map[string]string // flags typed so far with their values, by first name
	flag  string            // the first name of the flag whose value is being typed; "" for none
	head  string            // the part of the same word before the value: "--at="
	word  string            // the word at the cursor
	ended bool              // "--" ended the flags
}

// complete prints the candidates. It never returns an error, because a shell cannot show one after
// Tab.
func (a *app) complete(global []ucli.Flag, verbs []*ucli.Command, line string) error {
	defer func() { _ = recover() }()
	words := human.ShellWords(line)
	for len(words) > 1 && strings.Contains(words[0], "=") { // A=b aergo …
		words = words[1:]
	}
	t := readTyped(global, verbs, words[1:])
	a.dir = t.flags["C"]
	if done, err := a.forward(completeVerb, t.flags["repo"]); done || err != nil {
		return nil
	}
	list, files := a.candidates(global, verbs, t)
	printed := false
	for _, c := range list {
		if !strings.HasPrefix(c.word, t.word) || strings.ContainsFunc(c.word, human.UnsafeInShell) {
			continue
		}
		what, _, _ := strings.Cut(human.Clean(c.what), "\n")
		fmt.Fprintf(a.Out, "%s%s\t%s\n", t.head, c.word, what)
		printed = true
	}
	if files != "" && !printed {
		fmt.Fprintln(a.Out, files)
	}
	return nil
}

// readTyped parses the words before the cursor as arrange does, and ignores errors.
func readTyped(global []ucli.Flag, verbs []*ucli.Command, words []string) typed {
	t := typed{flags: map[string]string{}}
	if len(words) == 0 {
		return t
	}
	words, t.word = words[:len(words)-1], words[len(words)-1]
	t.ended = slices.Contains(words, "--")
	if n := len(words) - 1; n >= 0 && !t.ended && cmdline.IsFlag(words[n]) && cmdline.ValuedFlags(global, verbs)[strings.TrimLeft(words[n], "-")] {
		words, t.flag = words[:n], strings.TrimLeft(words[n], "-")
	} else if name, value, has := strings.Cut(t.word, "="); has && cmdline.IsFlag(t.word) && !t.ended {
		t.flag, t.head, t.word = strings.TrimLeft(name, "-"), name+"=", value
	}
	v, err := cmdline.ParseCommandLine(global, verbs, words)
	if t.path = v.Path; err != nil && len(t.path) == 0 {
		t.args = words // there is no such command
	}
	if len(t.path) > 0 {
		global = append(slices.Clone(t.path[len(t.path)-1].Flags), global...)
	}
	t.flag = cmp.Or(cmdline.CanonicalFlag(global, t.flag), t.flag)
	for i, s := range v.Argv {
		if s == "--" {
			t.args = v.Argv[i+1:]
			break
		}
		if name, value, _ := strings.Cut(s, "="); cmdline.IsFlag(s) {
			t.flags[strings.TrimLeft(name, "-")] = value
		}
	}
	return t
}

// candidates returns the words that can follow at the cursor. If there are none, files is ":files"
// or ":dirs" and tells the shell what to offer.
func (a *app) candidates(global []ucli.Flag, verbs []*ucli.Command, t typed) (list []candidate, files string) {
	names := slicesx.Map(t.path, func(c *ucli.Command) string { return c.Name })
	verb := strings.Join(names, " ")
	switch {
	case t.flag != "":
		return a.flagValues(t)
	case strings.HasPrefix(t.word, "-") && !t.ended:
		own := global
		if len(t.path) > 0 {
			own = append(append([]ucli.Flag{}, t.path[len(t.path)-1].Flags...), global...)
		}
		for _, f := range own {
			d := cmdline.DescribeFlag(f)
			for _, n := range d.Names {
				if strings.HasPrefix(n, "--") || t.word == "-" || n == t.word {
					list = append(list, candidate{n, d.Usage})
				}
			}
		}
		return list, ""
	case len(t.path) == 0 || cmdline.IsFamily(t.path[len(t.path)-1]):
		level := verbs
		if len(t.path) > 0 {
			level = t.path[len(t.path)-1].Subcommands
		}
		if len(t.args) > 0 {
			return nil, ""
		}
		return verbWords(level), ""
	}
	return a.arguments(t, verb, verbs)
}

// arguments returns the candidates for the next argument of a command.
func (a *app) arguments(t typed, verb string, verbs []*ucli.Command) (list []candidate, files string) {
	n := len(t.args)
	switch verb {
	case "deploy", "test", "import", "proof verify", "fmt", "submit", "dd verify":
		return nil, ":files"
	case "init":
		return nil, ":dirs"
	case "help":
		level := verbs
		for _, s := range t.args {
			c := cmdline.FindCommand(level, s)
			if c == nil {
				return nil, ""
			}
			level = c.Subcommands
		}
		return verbWords(level), ""
	case "completion":
		if n == 0 {
			return plainWords(shells[:]), ""
		}
	case "explain":
		if n == 0 {
			table := explanations()
			for _, code := range slices.Sorted(maps.Keys(table)) {
				means, _, _ := strings.Cut(table[code].Means, ". ")
				list = append(list, candidate{code, means})
			}
		}
	case "key show":
		return a.keyNames(), ""
	case "grant", "revoke":
		if n == 0 {
			return plainWords([]string{"reader", "writer", "producer", "admin", "machine", "registrar"}), ""
		}
	case "call":
		w := a.ledgerWords(t)
		if n == 0 {
			return slicesx.Map(w.Actions, func(x shell.ActionWord) candidate { return candidate{x.Name, x.Form} }), ""
		}
		for _, arg := range w.Arguments(t.args[0], "=") {
			if !slices.ContainsFunc(t.args[1:], func(s string) bool { return strings.HasPrefix(s, arg) }) {
				list = append(list, candidate{arg, ""})
			}
		}
	case "switch", "merge", "rebase", "approve", "branch protect", "branch unprotect", "branch restore":
		if n == 0 {
			return branchWords(a.ledgerWords(t)), ""
		}
	case "log", "show", "diff", "branch", "tag", "cherry-pick", "revert", "undo":
		w := a.ledgerWords(t)
		list = append(branchWords(w), plainWords(w.Tags)...)
		if verb == "diff" { // main..eu, main...eu
			if i := strings.LastIndex(t.word, ".."); i >= 0 {
				for j := range list {
					list[j].word = t.word[:i+2] + list[j].word
				}
			}
		}
	case "contract show", "contract abi", "contract diff", "events":
		return plainWords(a.ledgerWords(t).Contracts), ""
	case "blame", "proof row":
		if n == 0 {
			return plainWords(a.ledgerWords(t).Tables), ""
		}
	}
	return list, ""
}

func plainWords(words []string) []candidate {
	return slicesx.Map(words, func(w string) candidate { return candidate{word: w} })
}

func verbWords(verbs []*ucli.Command) []candidate {
	return slicesx.Map(verbs, func(c *ucli.Command) candidate { return candidate{c.Name, c.Usage} })
}

func branchWords(w shell.Words) []candidate {
	return slicesx.Map(w.Branches, func(name string) candidate { return candidate{name, "branch"} })
}

func (a *app) keyNames() []candidate {
	list := slicesx.Map(a.keyring.List(), func(k keyring.Key) candidate { return candidate{k.Name, human.ShortAccount(k.Account)} })
	slices.SortFunc(list, func(x, y candidate) int { return cmp.Compare(x.word, y.word) })
	return list
}

func (a *app) flagValues(t typed) ([]candidate, string) {
	switch t.flag {
	case "C", "repo":
		return nil, ":dirs"
	case "format":
		return plainWords([]string{"table", "csv", "md", "json"}), ""
	case "key", "to", "from", "producer", "standby":
		return a.keyNames(), ":files"
	case "branch", "delete", "force-delete", "move", "register", "into":
		return branchWords(a.ledgerWords(t)), ""
	case "at":
		return plainWords(a.ledgerWords(t).Revisions()), ""
	case "contract":
		return plainWords(a.ledgerWords(t).Contracts), ""
	}
	return nil, ":files"
}

// ledgerWords reads the names in the ledger of this command line. It writes nothing and does not
// wait: if another process uses the ledger, it returns no names.
func (a *app) ledgerWords(t typed) shell.Words {
	dir := cmp.Or(t.flags["repo"], ".")
	found := make(chan shell.Words, 1)
	go func() {
		defer func() { _ = recover() }()
		w := shell.Words{}
		defer func() { found <- w }()
		var r *repo.Repository
		if a.forwarded != nil {
			r = a.forwarded.Repository
		} else {
			var err error
			if r, err = repo.Open(a.path(dir), repo.Options{Wait: time.Nanosecond, ReadOnly: true}); err != nil {
				return
			}
			defer func() { _ = r.Close() }()
		}
		id, err := r.Ledger().Resolve(cmp.Or(t.flags["branch"], t.flags["at"]))
		if err != nil {
			if id, err = r.Ledger().Resolve(""); err != nil {
				return
			}
		}
		w = shell.WordsOf(r, id.String()) // read by the block's id, because that needs no working tree
	}()
	select {
	case w := <-found:
		return w
	case <-time.After(completeWithin):
	case <-a.ctx.Done():
	}
	return shell.Words{}
}
