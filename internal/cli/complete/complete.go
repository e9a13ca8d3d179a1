// Package complete finds the words that Tab offers in bash, zsh, fish and PowerShell.
package complete

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// candidate is a word that Tab can insert.
type candidate struct{ word, what string }

// Line is a command line up to the cursor.
type Line struct {
	path  []*cmdline.Command
	args  []string
	Flags map[string]string // flags typed so far with their values, by first name
	flag  string            // the first name of the flag whose value is being typed; "" for none
	head  string            // the part of the same word before the value: "--at="
	word  string            // the word at the cursor
	ended bool              // "--" ended the flags
}

// Parse parses a command line up to the cursor, and ignores errors.
func Parse(global []ucli.Flag, verbs []*cmdline.Command, line string) Line {
	words := human.ShellWords(line)
	for len(words) > 1 && strings.Contains(words[0], "=") { // A=b aergo …
		words = words[1:]
	}
	words = words[min(1, len(words)):]
	t := Line{Flags: map[string]string{}}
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
			t.Flags[strings.TrimLeft(name, "-")] = value
		}
	}
	return t
}

// A Completer finds the words that can follow a command line.
type Completer struct {
	Global   []ucli.Flag
	Commands []*cmdline.Command
	Shells   []string                 // the arguments of aergo completion
	Codes    func() map[string]string // error codes, each with what it means
	Keys     keyring.Keyring
	// Ledger returns the names in the ledger at a revision. repo is the value of --repo. Both may be empty.
	Ledger func(repo, rev string) shell.Words
}

// Write prints the candidates for a command line, one on each line, followed by a tab and a description. The last line can be
// :files or :dirs. Then the shell completes the names of files or folders.
func (cp *Completer) Write(out io.Writer, t Line) {
	list, files := cp.candidates(t)
	printed := false
	for _, c := range list {
		if !strings.HasPrefix(c.word, t.word) || strings.ContainsFunc(c.word, human.UnsafeInShell) {
			continue
		}
		what, _, _ := strings.Cut(human.Clean(c.what), "\n")
		fmt.Fprintf(out, "%s%s\t%s\n", t.head, c.word, what)
		printed = true
	}
	if files != "" && !printed {
		fmt.Fprintln(out, files)
	}
}

func (cp *Completer) ledgerWords(t Line) shell.Words {
	return cp.Ledger(t.Flags["repo"], cmp.Or(t.Flags["branch"], t.Flags["at"]))
}

// candidates returns the words that can follow at the cursor. If there are none, files is ":files"
// or ":dirs" and tells the shell what to offer.
func (cp *Completer) candidates(t Line) (list []candidate, files string) {
	global, verbs := cp.Global, cp.Commands
	switch {
	case t.flag != "":
		return cp.flagValues(t)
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
	return cp.arguments(t, t.path[len(t.path)-1].Completes, verbs)
}

// arguments returns the candidates for the next argument of a command.
func (cp *Completer) arguments(t Line, kind cmdline.Completion, verbs []*cmdline.Command) (list []candidate, files string) {
	n := len(t.args)
	switch kind {
	case cmdline.Files:
		return nil, ":files"
	case cmdline.Folders:
		return nil, ":dirs"
	case cmdline.Commands:
		level := verbs
		for _, s := range t.args {
			c := cmdline.FindCommand(level, s)
			if c == nil {
				return nil, ""
			}
			level = c.Subcommands
		}
		return verbWords(level), ""
	case cmdline.Shell:
		if n == 0 {
			return plainWords(cp.Shells), ""
		}
	case cmdline.ErrorCode:
		if n == 0 {
			table := cp.Codes()
			for _, code := range slices.Sorted(maps.Keys(table)) {
				means, _, _ := strings.Cut(table[code], ". ")
				list = append(list, candidate{code, means})
			}
		}
	case cmdline.Keys:
		return cp.keyNames(), ""
	case cmdline.Role:
		if n == 0 {
			return plainWords([]string{"reader", "writer", "editor", "producer", "admin", "machine", "registrar"}), ""
		}
	case cmdline.ActionAndArguments:
		w := cp.ledgerWords(t)
		if n == 0 {
			return slicesx.Map(w.Actions, func(x shell.ActionWord) candidate { return candidate{x.Name, x.Form} }), ""
		}
		for _, arg := range w.Arguments(t.args[0], "=") {
			if !slices.ContainsFunc(t.args[1:], func(s string) bool { return strings.HasPrefix(s, arg) }) {
				list = append(list, candidate{arg, ""})
			}
		}
	case cmdline.Branch:
		if n == 0 {
			return branchWords(cp.ledgerWords(t)), ""
		}
	case cmdline.Revisions, cmdline.RevisionRanges:
		w := cp.ledgerWords(t)
		list = append(branchWords(w), plainWords(w.Tags)...)
		if kind == cmdline.RevisionRanges { // main..eu, main...eu
			if i := strings.LastIndex(t.word, ".."); i >= 0 {
				for j := range list {
					list[j].word = t.word[:i+2] + list[j].word
				}
			}
		}
	case cmdline.Contracts:
		return plainWords(cp.ledgerWords(t).Contracts), ""
	case cmdline.Table:
		if n == 0 {
			return plainWords(cp.ledgerWords(t).Tables), ""
		}
	}
	return list, ""
}

func plainWords(words []string) []candidate {
	return slicesx.Map(words, func(w string) candidate { return candidate{word: w} })
}

func verbWords(verbs []*cmdline.Command) []candidate {
	return slicesx.Map(verbs, func(c *cmdline.Command) candidate { return candidate{c.Name, c.Usage} })
}

func branchWords(w shell.Words) []candidate {
	return slicesx.Map(w.Branches, func(name string) candidate { return candidate{name, "branch"} })
}

func (cp *Completer) keyNames() []candidate {
	list := slicesx.Map(cp.Keys.List(), func(k keyring.Key) candidate { return candidate{k.Name, human.ShortAccount(k.Account)} })
	slices.SortFunc(list, func(x, y candidate) int { return cmp.Compare(x.word, y.word) })
	return list
}

func (cp *Completer) flagValues(t Line) ([]candidate, string) {
	switch t.flag {
	case "C", "repo":
		return nil, ":dirs"
	case "format":
		return plainWords([]string{"table", "csv", "md", "json"}), ""
	case "key", "to", "from", "producer", "standby":
		return cp.keyNames(), ":files"
	case "branch", "delete", "force-delete", "move", "register", "into":
		return branchWords(cp.ledgerWords(t)), ""
	case "at":
		return plainWords(cp.ledgerWords(t).Revisions()), ""
	case "contract":
		return plainWords(cp.ledgerWords(t).Contracts), ""
	}
	return nil, ":files"
}
