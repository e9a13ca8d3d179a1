package cli

import (
	"math"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// invocation is a parsed command line: the command, its flags and the global flags under their
// first names, then the arguments.
type invocation struct {
	path []*ucli.Command // verb, or verb and sub-verb
	argv []string        // the command line for the flag parser
	help bool            // --help or -h was among the flags

	asking *asking // the command after aergo request, or nil
}

func (v invocation) name() string {
	names := slicesx.Map(v.path, func(c *ucli.Command) string { return c.Name })
	return strings.Join(names, " ")
}

// arrange sorts a command line so that flags can stand anywhere. The flag parser stops at the
// first argument, and would silently take later flags as arguments.
func arrange(global []ucli.Flag, verbs []*ucli.Command, args []string) (invocation, error) {
	var v invocation
	valued := arity(global, verbs)
	type given struct {
		name, text string // text as written, for errors
		value      string
		hasValue   bool
	}
	var flags []given
	var rest []string
	for i := 0; i < len(args); i++ {
		s := args[i]
		if s == "--" {
			rest = append(rest, args[i+1:]...)
			break
		}
		if !isFlag(s) {
			rest = append(rest, s)
			v.descend(verbs, &rest)
			continue
		}
		f := given{text: s}
		f.name, f.value, f.hasValue = strings.Cut(strings.TrimLeft(s, "-"), "=")
		if f.name == "help" || f.name == "h" {
			v.help = true
			continue
		}
		if short, n, ok := shortNumber(s); ok && valued[short] {
			f.name, f.value, f.hasValue = short, n, true
		}
		takes, known := valued[f.name]
		if takes && !f.hasValue && v.name() == "branch" && i+2 < len(args) && isFlag(args[i+1]) { // -D --local NAME: no branch name begins with a dash
			if next, ok := valued[strings.TrimLeft(args[i+1], "-")]; ok && !next {
				args = slices.Clone(args)
				args[i], args[i+1] = args[i+1], args[i]
				i--
				continue
			}
		}
		switch {
		case known && takes && !f.hasValue:
			if i++; i >= len(args) {
				if err := flagHabit(v.name(), s); err != nil {
					return v, err
				}
				return v, usage(fault.InvalidFlagValue, "aergo help "+v.name(), "flag %s needs a value", s)
			}
			f.value, f.hasValue = args[i], true
		case known && !takes && f.hasValue && f.value != "true" && f.value != "false":
			return v, usage(fault.InvalidFlagValue, "", "flag %s is a switch and takes no value", f.text)
		}
		flags = append(flags, f)
	}
	v.descend(verbs, &rest)
	if len(v.path) == 0 && len(rest) > 0 { // check the verb before its flags, since the flags may be those of another program
		return v, unknownVerb(verbs, "aergo", rest[0])
	}

	var own []ucli.Flag
	if len(v.path) > 0 {
		own = v.path[len(v.path)-1].Flags
	}
	var before, after []string
	for _, f := range flags {
		token := func(first string) string {
			if f.hasValue {
				return "--" + first + "=" + f.value
			}
			return "--" + first
		}
		if v.asking != nil && v.asking.set(verbs, f.name, f.value) {
			continue
		}
		if first := find(own, f.name); first != "" {
			after = append(after, token(first))
		} else if first := find(global, f.name); first != "" {
			before = append(before, token(first))
		} else {
			return v, unknownFlag(v.name(), f.text, f.name, append(append([]ucli.Flag{}, own...), global...))
		}
	}
	v.argv = append([]string{"aergo"}, before...)
	for _, c := range v.path {
		v.argv = append(v.argv, c.Name)
	}
	v.argv = append(append(append(v.argv, after...), "--"), rest...)
	return v, nil
}

// descend removes the verb, and the sub-verb if there is one, from the arguments. After aergo
// request another command follows.
func (v *invocation) descend(verbs []*ucli.Command, rest *[]string) {
	for len(*rest) > 0 {
		level := verbs
		if n := len(v.path); n > 0 {
			level = v.path[n-1].Subcommands
		}
		c := findCommand(level, (*rest)[0])
		if c == nil && v.name() == "request" && v.asking == nil {
			if c = findCommand(verbs, (*rest)[0]); c != nil {
				v.path, v.asking = nil, &asking{}
			}
		}
		if c == nil {
			return
		}
		v.path = append(v.path, c)
		*rest = (*rest)[1:]
	}
}

// shortNumber splits a short flag that has its number without a space, such as -n1.
func shortNumber(s string) (name, number string, ok bool) {
	if len(s) < 3 || s[0] != '-' || s[1] == '-' || strings.Trim(s[2:], "0123456789") != "" {
		return "", "", false
	}
	return s[1:2], s[2:], true
}

func findCommand(list []*ucli.Command, name string) *ucli.Command {
	return slicesx.Find(list, func(c *ucli.Command) bool { return c.HasName(name) })
}

// isFlag tells whether a word is a flag. These words are arguments: "-" (standard input), "-5" and
// "-.5" (numbers), and "-- all items\nSELECT …" (SQL that begins with a comment).
func isFlag(s string) bool {
	if len(s) < 2 || s[0] != '-' || strings.HasPrefix(s, "--") && len(s) > 2 && strings.IndexByte(" \t\r\n", s[2]) >= 0 {
		return false
	}
	return s[1] != '.' && (s[1] < '0' || s[1] > '9')
}

// arity tells for each flag of all commands whether it takes a value.
func arity(global []ucli.Flag, verbs []*ucli.Command) map[string]bool {
	m := map[string]bool{}
	add := func(flags []ucli.Flag) {
		for _, f := range flags {
			_, isSwitch := f.(*ucli.BoolFlag)
			for _, n := range f.Names() {
				m[n] = !isSwitch
			}
		}
	}
	add(global)
	for _, c := range verbs {
		add(c.Flags)
		for _, s := range c.Subcommands {
			add(s.Flags)
		}
	}
	return m
}

// find gives the first name of the flag that has the given name, or "".
func find(flags []ucli.Flag, name string) string {
	for _, f := range flags {
		if slices.Contains(f.Names(), name) {
			return f.Names()[0]
		}
	}
	return ""
}

func unknownFlag(verb, text, name string, flags []ucli.Flag) error {
	if err := flagHabit(verb, text); err != nil {
		return err
	}
	var names []string
	for _, f := range flags {
		names = append(names, f.Names()...)
	}
	hint := "aergo help " + verb
	if best := closest(name, names); best != "" {
		hint = "Did you mean " + dashed(best) + "?  " + hint
	}
	if verb == "call" {
		hint = "Arguments of an action have no dashes: " + name + "=VALUE.  " + hint
	}
	return usage(fault.UnknownFlag, strings.TrimSpace(hint), "%s has no flag %s", strings.TrimSpace("aergo "+verb), text)
}

// checkArguments compares the number of arguments with the command's usage line.
func checkArguments(name string, c *ucli.Context) error {
	least, most := argumentsIn(c.Command)
	next := strings.ReplaceAll(formsOf(name, c.Command, " · "), " [FLAGS]", "")
	switch n := c.NArg(); {
	case n < least:
		return usage(fault.InvalidArgument, next, "an argument is missing after %s", name)
	case n > most && name == "aergo sql":
		return usage(fault.InvalidArgument, `aergo sql "SELECT …" · aergo sql < QUERY.sql`, "aergo sql takes its statements as one argument: put them in quotes")
	case n > most && name == "aergo verify":
		return usage(fault.InvalidArgument, "aergo -C FOLDER verify · aergo bundle verify FILE · aergo proof verify FILE", "unexpected argument %q: verify checks the ledger of the current folder", c.Args().First())
	case n > most:
		return usage(fault.InvalidArgument, next, "unexpected argument %q", c.Args().Get(most))
	}
	return nil
}

// argumentsIn reads how many arguments a command takes from its usage line: "NAME [REV]" are one or
// two, "FILE…" one or more, and " | " separates forms. Flags and sub-verbs are no arguments.
func argumentsIn(c *ucli.Command) (least, most int) {
	least = math.MaxInt
	for form := range strings.SplitSeq(c.ArgsUsage, " | ") {
		needed, all, open := 0, 0, 0
		for _, word := range strings.Fields(form) {
			plain := strings.Trim(word, "[]")
			switch {
			case plain[0] == '-', findCommand(c.Subcommands, plain) != nil:
			case strings.Contains(word, "…"):
				all = math.MaxInt
			case all < math.MaxInt:
				all++
			}
			if open == 0 && word[0] != '[' && plain[0] != '-' {
				needed++
			}
			open += strings.Count(word, "[") - strings.Count(word, "]")
		}
		least, most = min(least, needed), max(most, all)
	}
	return least, most
}

// dashed returns the name of a flag as users type it.
func dashed(name string) string { return "--"[:min(len(name), 2)] + name }
