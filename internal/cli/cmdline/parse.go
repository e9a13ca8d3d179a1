package cmdline

import (
	"math"
	"path/filepath"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// Invocation is a parsed command line: the command, its flags and the global flags under their
// first names, then the arguments.
type Invocation struct {
	Path []*Command // command, or command and subcommand
	Argv []string   // the command line for the flag parser
	Help bool       // --help or -h was among the flags

	Request *RequestFlags // the command after aergo request, or nil
}

func (v Invocation) Name() string {
	names := slicesx.Map(v.Path, func(c *Command) string { return c.Name })
	return strings.Join(names, " ")
}

// FullName returns the command as users type it, such as "aergo git export".
func (v Invocation) FullName() string { return strings.TrimSpace("aergo " + v.Name()) }

// Command returns the declaration of the command. It is empty if the line names none.
func (v Invocation) Command() *Command {
	if len(v.Path) == 0 {
		return &Command{}
	}
	return v.Path[len(v.Path)-1]
}

// RunsLocally tells whether the command must not be forwarded to a daemon.
func (v Invocation) RunsLocally(c *ucli.Context) bool {
	return slices.ContainsFunc(v.Path, func(command *Command) bool { return command.RunsLocally != nil && command.RunsLocally(c) })
}

// Check fails if the line uses aergo request or --format with a command that they do not apply to.
func (v Invocation) Check() error {
	command := v.Command()
	if v.Request != nil && !command.Requestable {
		return fault.New(fault.InvalidArgument, "aergo request grant admin --to WHO", "aergo %s cannot be requested, because nobody else has to sign or run it", v.Name())
	}

	flags := v.Argv[:slices.Index(v.Argv, "--")]
	formatsRows := slices.ContainsFunc(flags, func(flag string) bool { return strings.HasPrefix(flag, "--format=") && flag != "--format=json" })
	if formatsRows && len(v.Path) > 0 && !command.PrintsRows {
		return fault.New(fault.UnknownFlag, "For programs: aergo "+v.Name()+" --json", "aergo %s prints no rows, so it has no --format", v.Name())
	}
	return nil
}

// ParseCommandLine sorts a command line so that flags can stand anywhere. The flag parser stops at the
// first argument, and would silently take later flags as arguments.
func ParseCommandLine(global []ucli.Flag, verbs []*Command, args []string) (Invocation, error) {
	var v Invocation
	valued := ValuedFlags(global, verbs)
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
		if !IsFlag(s) {
			rest = append(rest, s)
			v.descend(verbs, &rest)
			continue
		}
		f := given{text: s}
		f.name, f.value, f.hasValue = strings.Cut(strings.TrimLeft(s, "-"), "=")
		if f.name == "help" || f.name == "h" {
			v.Help = true
			continue
		}
		if short, n, ok := shortNumber(s); ok && valued[short] {
			f.name, f.value, f.hasValue = short, n, true
		}
		takes, known := valued[f.name]
		if n := len(v.Path); n > 0 && CanonicalFlag(v.Path[n-1].Flags, f.name) != "" { // a switch here may take a value in another command
			takes = ValuedFlags(v.Path[n-1].Flags, nil)[f.name]
		}
		if takes && !f.hasValue && v.Command().ValuesAreNames && i+2 < len(args) && IsFlag(args[i+1]) { // -D --local NAME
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
				if err := suggest.ForeignFlag(v.Name(), s); err != nil {
					return v, err
				}
				return v, fault.New(fault.InvalidFlagValue, "aergo help "+v.Name(), "flag %s needs a value", s)
			}
			f.value, f.hasValue = args[i], true
		case known && !takes && f.hasValue && f.value != "true" && f.value != "false":
			return v, fault.New(fault.InvalidFlagValue, "", "flag %s is a switch and takes no value", f.text)
		}
		flags = append(flags, f)
	}
	v.descend(verbs, &rest)
	if len(v.Path) == 0 && len(rest) > 0 { // check the command before its flags, since the flags may be those of another program
		return v, UnknownCommand(verbs, "aergo", rest[0])
	}

	own := v.Command().Flags
	declared := slices.Concat(own, global)
	if v.Request != nil {
		declared = slices.Concat(v.Request.declared, declared)
	}
	values := flagValues{}
	var before, after []string
	for _, f := range flags {
		token := func(first string) string {
			if f.hasValue {
				return "--" + first + "=" + f.value
			}
			return "--" + first
		}
		value := f.value
		if !f.hasValue {
			value = "true"
		}
		if err := values.add(declared, f.name, value); err != nil {
			return v, err
		}
		if v.Request != nil && v.Request.set(f.name, f.value) {
			continue
		}
		if first := CanonicalFlag(own, f.name); first != "" {
			after = append(after, token(first))
		} else if first := CanonicalFlag(global, f.name); first != "" {
			before = append(before, token(first))
		} else {
			return v, unknownFlag(v, f.text, f.name, append(append([]ucli.Flag{}, own...), global...))
		}
	}
	v.Argv = append([]string{"aergo"}, before...)
	for _, c := range v.Path {
		v.Argv = append(v.Argv, c.Name)
	}
	v.Argv = append(append(append(v.Argv, after...), "--"), rest...)
	return v, nil
}

// flagValues has the value of each flag of a command line that takes only one, by its first name.
type flagValues map[string]string

// add fails if a flag that takes one value has got another one before. The flag parser would keep only the last.
func (values flagValues) add(declared []ucli.Flag, name, value string) error {
	i := slices.IndexFunc(declared, func(f ucli.Flag) bool { return slices.Contains(namesOf(f), name) })
	if i < 0 {
		return nil
	}
	if list, is := declared[i].(ucli.DocGenerationSliceFlag); is && list.IsSliceFlag() {
		return nil
	}

	first := namesOf(declared[i])[0]
	if earlier, isRepeated := values[first]; isRepeated && earlier != value {
		return fault.New(fault.InvalidFlagValue, "Give it once.", "flag %s takes one value, but has got several", dashed(first))
	}
	values[first] = value
	return nil
}

// descend removes the command, and the subcommand if there is one, from the arguments. After aergo
// request another command follows.
func (v *Invocation) descend(verbs []*Command, rest *[]string) {
	for len(*rest) > 0 {
		level := verbs
		if n := len(v.Path); n > 0 {
			level = v.Path[n-1].Subcommands
		}
		c := FindCommand(level, (*rest)[0])
		if c == nil && v.Command().TakesCommand && v.Request == nil {
			if c = FindCommand(verbs, (*rest)[0]); c != nil {
				v.Path, v.Request = nil, &RequestFlags{declared: v.Command().Flags}
			}
		}
		if c == nil {
			return
		}
		v.Path = append(v.Path, c)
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

func FindCommand(list []*Command, name string) *Command {
	return slicesx.Find(list, func(c *Command) bool { return c.Name == name })
}

// IsFlag tells whether a word is a flag. These words are arguments: "-" (standard input), "-5" and
// "-.5" (numbers), and "-- all items\nSELECT …" (SQL that begins with a comment).
func IsFlag(s string) bool {
	if len(s) < 2 || s[0] != '-' || strings.HasPrefix(s, "--") && len(s) > 2 && strings.IndexByte(" \t\r\n", s[2]) >= 0 {
		return false
	}
	return s[1] != '.' && (s[1] < '0' || s[1] > '9')
}

// ValuedFlags tells for each flag of all commands whether it takes a value.
func ValuedFlags(global []ucli.Flag, verbs []*Command) map[string]bool {
	m := map[string]bool{}
	add := func(flags []ucli.Flag) {
		for _, f := range flags {
			_, isSwitch := f.(*ucli.BoolFlag)
			for _, n := range namesOf(f) {
				m[n] = m[n] || !isSwitch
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

// namesOf is a faster f.Names for the common kinds of flags. Names runs a regular expression, and each command reads all flags.
func namesOf(f ucli.Flag) []string {
	switch f := f.(type) {
	case *ucli.BoolFlag:
		return append([]string{f.Name}, f.Aliases...)
	case *ucli.StringFlag:
		return append([]string{f.Name}, f.Aliases...)
	}
	return f.Names()
}

// CanonicalFlag gives the first name of the flag that has the given name, or "".
func CanonicalFlag(flags []ucli.Flag, name string) string {
	for _, f := range flags {
		if slices.Contains(f.Names(), name) {
			return f.Names()[0]
		}
	}
	return ""
}

func unknownFlag(v Invocation, text, name string, flags []ucli.Flag) error {
	verb := v.Name()
	if err := suggest.ForeignFlag(verb, text); err != nil {
		return err
	}
	var names []string
	for _, f := range flags {
		names = append(names, f.Names()...)
	}
	hint := "aergo help " + verb
	if best := suggest.Closest(name, names); best != "" {
		hint = "Did you mean " + dashed(best) + "?  " + hint
	}
	if own := v.Command().FlagHint; own != nil {
		hint = own(name) + "  " + hint
	}
	return fault.New(fault.UnknownFlag, strings.TrimSpace(hint), "%s has no flag %s", v.FullName(), text)
}

// CheckArguments compares the number of arguments with the command's usage line.
func CheckArguments(name string, command *Command, c *ucli.Context) error {
	least, most := ArgumentsIn(command)
	next := strings.ReplaceAll(formsOf(name, command, " · "), " [FLAGS]", "")
	switch n := c.NArg(); {
	case n < least:
		return fault.New(fault.InvalidArgument, next, "an argument is missing after %s", name)
	case n > most && command.ExtraArgument != nil:
		return command.ExtraArgument(c)
	case n > most:
		return fault.New(fault.InvalidArgument, next, "unexpected argument %q", c.Args().Get(most))
	}
	return nil
}

// ArgumentsIn reads how many arguments a command takes from its usage line: "NAME [REV]" are one or
// two, "FILE…" one or more, and " | " separates forms. Flags and subcommands are no arguments.
func ArgumentsIn(c *Command) (least, most int) {
	least = math.MaxInt
	for form := range strings.SplitSeq(c.ArgsUsage, " | ") {
		needed, all, open := 0, 0, 0
		for _, word := range strings.Fields(form) {
			plain := strings.Trim(word, "[]")
			switch {
			case plain[0] == '-', FindCommand(c.Subcommands, plain) != nil:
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

// RequestFlags holds the flags of aergo request.
type RequestFlags struct {
	As, Output string
	Unsigned   bool

	declared []ucli.Flag
}

// IsEmpty tells whether none of the flags was given.
func (q *RequestFlags) IsEmpty() bool { return q.As == "" && q.Output == "" && !q.Unsigned }

// set stores a flag of aergo request. It returns false if there is no such flag.
func (q *RequestFlags) set(name, value string) bool {
	switch CanonicalFlag(q.declared, name) {
	case "as":
		q.As = value
	case "output":
		q.Output = value
	case "unsigned":
		q.Unsigned = value != "false"
	default:
		return false
	}
	return true
}

// IsFamily tells whether a command only groups subcommands. branch has subcommands too, but also runs
// by itself.
func IsFamily(c *Command) bool { return len(c.Subcommands) > 0 && c.ArgsUsage == "" }

// qualifiedName matches CONTRACT.ACTION.
var qualifiedName = lazyregexp.New(`^[a-z][a-z0-9_]{0,62}\.[a-z][a-z0-9_]{0,62}$`)

// notNumber matches the flag parser's error for a wrong number.
var notNumber = lazyregexp.New(`^invalid value (".*") for flag -(\S+): parse error$`)

func FlagValueError(c *ucli.Context, err error, _ bool) error {
	m := notNumber().FindStringSubmatch(err.Error())
	if m == nil {
		return fault.New(fault.InvalidFlagValue, "", "%s", err.Error())
	}
	quoted, name := m[1], m[2]
	if !takesDuration(c.Command, name) {
		return fault.New(fault.InvalidFlagValue, "", "--%s takes a number, not %s", name, quoted)
	}

	example := "30s"
	if number := strings.Trim(quoted, `"`); plainNumber().MatchString(number) {
		example = number + "s"
	}
	return fault.New(fault.InvalidFlagValue, "The units are ms, s, m and h.",
		"--%s takes a duration with a unit, such as %s, not %s", name, example, quoted)
}

var plainNumber = lazyregexp.New(`^\d+(\.\d+)?$`)

func takesDuration(command *ucli.Command, name string) bool {
	return slices.ContainsFunc(command.Flags, func(flag ucli.Flag) bool {
		_, isDuration := flag.(*ucli.DurationFlag)
		return isDuration && slices.Contains(flag.Names(), name)
	})
}

func UnknownCommand(verbs []*Command, where, given string) error {
	names := slicesx.Map(verbs, func(c *Command) string { return c.Name })
	all := where + " " + strings.Join(names, "|")
	if where == "aergo" {
		all = "aergo help -a"
	}
	if given == "" {
		return fault.New(fault.UnknownCommand, all, "%s needs a command", where)
	}
	hint := all
	best := suggest.Closest(given, names)
	if where == "aergo" {
		if err := suggest.ForeignCommand(where, given); err != nil {
			return err
		}
		switch strings.ToLower(filepath.Ext(given)) {
		case ".csv", ".tsv", ".xlsx", ".db", ".sqlite", ".sqlite3":
			return fault.New(fault.UnknownCommand, "aergo import "+human.ShellWord(given), "a file is not a command; to load its rows, use import")
		case ".sql":
			return fault.New(fault.UnknownCommand, "aergo deploy "+human.ShellWord(given), "a file is not a command; if it is a contract, use deploy")
		}
		if qualifiedName().MatchString(given) {
			return fault.New(fault.UnknownCommand, "aergo call "+given+" NAME=VALUE", "an action is not a command; to run it, use call")
		}
		if word := suggest.MisspeltForeignCommand(given); best == "" && word != "" {
			return suggest.ForeignCommand(where, word)
		}
	}
	if best != "" {
		hint = "Did you mean " + where + " " + best + "?  " + all
	}
	return fault.New(fault.UnknownCommand, hint, "%s has no command %q", where, given)
}
