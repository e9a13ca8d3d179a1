package cmdline

import (
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// earlierForm is a command, or a flag of commands, of the release of format 0 that help no longer lists. It either has an
// equivalent or an error.
type earlierForm struct {
	commands string // separated by commas
	flags    string // all of its names; empty: the form is the command itself

	// The equivalent:
	now  string // replaces the command; * stands for the command
	drop bool   // the equivalent does not take the flag
	add  string // a flag of the equivalent; the user's own flags override it

	othersSign bool // the form is valid only for a change that others must sign, too

	// The error:
	why, next string
}

const (
	directoryCommands = "branch,tag,identity add,identity add-key,identity rotate,identity revoke,grant,revoke,visibility,peers add,peers remove," +
		"dd threshold,dd engine,dd producer,dd anchor,dd resolve" // branch includes protect, unprotect and takeover
	signedCommands = directoryCommands + ",call,deploy"
)

// earlierForms has all such commands and flags. Each form applies to the command line that the forms before it have left.
var earlierForms = []earlierForm{
	{commands: signedCommands, flags: "sign-only", now: "request *", drop: true, add: "--output=-"},
	{commands: signedCommands + ",approve", flags: "unsigned", now: "request *", add: "--output=-"},
	{commands: signedCommands + ",approve", flags: "as", now: "request *"},
	{commands: directoryCommands, flags: "output o", now: "request *", othersSign: true},
	{commands: "approve", flags: "output o", now: "request *"},
	{commands: "call,deploy", flags: "output o", why: "only a request is written to a file", next: "aergo request call CONTRACT.ACTION NAME=VALUE -o FILE · aergo request deploy FILE.sql -o FILE"},

	{commands: "dd sign", flags: "detached signature", why: "to sign with a key that only SSH can access, use ssh-agent", next: "aergo request sign ID --key agent:COMMENT"},
	{commands: "dd propose", now: "request"},
	{commands: "dd pending ARGUMENT", now: "request show"},
	{commands: "dd pending", now: "request"},
	{commands: "dd sign", now: "request sign"},
	{commands: "dd submit", now: "submit"},
	{commands: "dd drop", now: "request drop"},
	{commands: "dd watch", why: "dd log lists the changes of the directory", next: "aergo dd log"},

	{commands: "submit", flags: "branch b", why: "a request names its branch", next: "aergo submit FILE"},
	{commands: "submit", flags: "dry-run", now: "request show", drop: true},
	{commands: "approve", flags: "add", now: "submit", drop: true},
	{commands: "approve", flags: "list l", why: "a dry run of the merge tells which approvals are missing", next: "aergo merge SRC --dry-run"},
	{commands: "give", flags: "to", why: "the producer of the origin runs the calls from a file", next: "aergo give TX -o FILE · aergo -C ORIGIN submit FILE"},

	{commands: "dev", flags: "once", now: "dev", drop: true, add: "--watch=false"},
	{commands: "dev", flags: "no-deploy", now: "test", drop: true, add: "--watch"},
	{commands: "dev", why: "test watches the files, and deploy takes a scratch branch", next: "aergo test --watch · aergo branch NEW --scratch · aergo deploy FILE.sql --branch NEW"},
	{commands: "merge-rule", why: "a MERGE RULE is part of the source of its contract", next: "aergo contract show CONTRACT · aergo deploy FILE.sql"},
	{commands: "diff", flags: "conflicts", why: "a dry run of the merge lists the conflicts", next: "aergo merge SRC --consistent --dry-run"},
	{commands: "resolve", flags: "reset", why: "--undo reopens single conflicts, and a new merge reopens all of them", next: "aergo resolve --undo PATH · aergo merge --abort"},
	{commands: "key export", why: "a key is an OpenSSH file, which you can copy", next: "aergo key show NAME"},
	{commands: "key unlock", why: "ssh-add loads the file of a key into ssh-agent", next: "aergo key show NAME · ssh-add FILE"},
	{commands: "help", flags: "man", why: "help has the same text", next: "aergo help -a"},
}

// TranslateFormat0 translates a command line of the release of format 0. It returns any other line unchanged.
// othersSign is set if the earlier form left the signing to others.
func TranslateFormat0(global []ucli.Flag, verbs []*Command, args []string) (_ []string, othersSign bool, err error) {
	valued := ValuedFlags(global, verbs)
	valued["lifetime"], valued["detached"], valued["signature"] = true, true, true
	for _, form := range earlierForms {
		words, flags := positions(valued, args)
		command := form.commandIn(args, words)
		at := slices.IndexFunc(flags, func(i int) bool {
			return slices.Contains(strings.Fields(form.flags), flagName(args[i])) && !strings.HasSuffix(args[i], "=false")
		})
		if command == nil || form.flags != "" && at < 0 {
			continue
		}
		name := strings.Join(command, " ")
		if form.now == "" && form.flags == "" {
			return nil, false, fault.New(fault.UnknownCommand, form.next, "aergo no longer has the command %s: %s", name, form.why)
		} else if form.now == "" {
			return nil, false, fault.New(fault.UnknownFlag, form.next, "aergo %s no longer has the flag %s: %s", name, dashed(flagName(args[flags[at]])), form.why)
		}
		othersSign = othersSign || form.othersSign
		line := strings.Fields(strings.Replace(form.now, "*", name, 1))
		var rest []string
		for i, s := range args {
			if form.drop && i == flags[at] {
				if file, has := strings.CutPrefix(s, "--add="); has {
					rest = append(rest, file)
				} else if _, value, has := strings.Cut(s, "="); has && value != "true" {
					return nil, false, fault.New(fault.InvalidFlagValue, "", "flag %s is a switch and takes no value", s)
				}
			} else if !slices.Contains(words[:len(command)], i) {
				rest = append(rest, s)
			}
		}
		args = slices.Concat(line, strings.Fields(form.add), rest)
	}
	return args, othersSign, nil
}

// commandIn returns the words of the form's command with which a command line begins, or nil. words are the positions of the
// arguments that are not flags. ARGUMENT in a command asks for a further one.
func (f earlierForm) commandIn(args []string, words []int) []string {
	for command := range strings.SplitSeq(f.commands, ",") {
		want := strings.Fields(command)
		if len(words) >= len(want) && slices.EqualFunc(want, words[:len(want)], func(w string, i int) bool { return w == args[i] || w == "ARGUMENT" }) {
			return strings.Fields(strings.TrimSuffix(command, "ARGUMENT"))
		}
	}
	return nil
}

// positions returns where the arguments and the flags of a command line are, up to "--".
func positions(valued map[string]bool, args []string) (words, flags []int) {
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		if !IsFlag(args[i]) {
			words = append(words, i)
		} else if flags = append(flags, i); valued[flagName(args[i])] && !strings.Contains(args[i], "=") {
			i++
		}
	}
	return words, flags
}

func flagName(s string) string {
	name, _, _ := strings.Cut(strings.TrimLeft(s, "-"), "=")
	return name
}
