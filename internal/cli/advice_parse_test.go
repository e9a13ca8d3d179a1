package cli

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
)

// This file reads the commands and flags in an advice, and gives them to the parser of the command line.

// computed stands for a part of a text that is known only at run time.
const computed = "‹›"

var (
	// commandStart matches the program's name before a command or a flag.
	commandStart = lazyregexp.New(`(?:^|[\s("'` + "`" + `])(aergo) (?:[a-z]|-|` + computed + `)`)
	// commandEnd matches the punctuation or shell operator after a command.
	commandEnd = lazyregexp.New(`^([.,;:?!)]+(\s|$)|"$|\s+(·|&&|\|\|?|[<>]|\(|aergo |then |or |and )|\s\s|\n|` + "`)")
	// otherProgram matches a command of another program, with its flags.
	otherProgram = lazyregexp.New(`(?:^|[^-\w])(git|psql|pg_dump|systemctl|curl|solc|forge|rclone|cargo) [^\n·.]*`)
	bareFlag     = lazyregexp.New(`(?:^|[\s("'])(--[a-z][a-z-]*[a-z])\b`)
	plainWord    = lazyregexp.New(`^[a-z']+$`)

	allCommands = sync.OnceValue(func() []*cmdline.Command { return commands(&command.Context{}) })
)

// splitAdvice splits a text into the aergo commands that it names, and the flags that it names outside of any command.
func splitAdvice(text string) (commands [][]string, flags []string) {
	prose := ""
	for {
		at := commandStart().FindStringSubmatchIndex(text)
		if at == nil {
			break
		}
		prose += text[:at[2]] + " · "
		var words []string
		words, text = commandWords(text[at[3]:])
		commands = append(commands, words)
	}
	for _, m := range bareFlag().FindAllStringSubmatch(otherProgram().ReplaceAllString(prose+text, ""), -1) {
		flags = append(flags, m[1])
	}
	return commands, flags
}

// commandWords reads words as a shell does, up to the end of a command in a sentence.
func commandWords(text string) (words []string, rest string) {
	word, quote := "", byte(0)
	for ; text != "" && (quote != 0 || !commandEnd().MatchString(text)); text = text[1:] {
		switch c := text[0]; {
		case c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\'') && (word == "" || strings.HasSuffix(word, "=")):
			quote = c
		case quote == 0 && c == ' ':
			words, word = append(words, word), ""
		default:
			word += text[:1]
		}
	}
	return slices.DeleteFunc(append(words, word), func(w string) bool { return w == "" }), text
}

// parseAdvised parses an advised command, and returns the parser's objection. A word in capitals is a placeholder, and
// lower-case words after the command may be prose.
func parseAdvised(words []string) (cmdline.Invocation, error) {
	words = slices.Clone(words)
	for i, word := range words {
		if flag := strings.Trim(word, "[]"); cmdline.IsFlag(flag) {
			words[i], _, _ = strings.Cut(flag, "|")
		}
	}
	words = slices.DeleteFunc(words, func(w string) bool { return cmdline.IsFlag(w) && strings.Contains(w, computed) })
	v, err := cmdline.ParseCommandLine(flags.Global(), allCommands(), append(words, "…")) // the last word is the value of a flag that is only named
	open := func(w string) bool { return strings.Contains(w, computed) || strings.ContainsAny(w, "…|") }
	if len(v.Path) == 0 && slices.ContainsFunc(words, func(w string) bool { return open(w) || cmdline.IsFlag(w) || w == strings.ToUpper(w) }) && !plainWord().MatchString(words[0]) {
		return v, nil // the command itself is a placeholder
	}
	if len(v.Path) > 0 && len(v.Path[len(v.Path)-1].Subcommands) > 0 || v.Name() == "request" {
		if at := slices.Index(words, v.Path[len(v.Path)-1].Name); at >= 0 && at+1 < len(words) && open(words[at+1]) {
			return v, nil // the subcommand is a placeholder
		}
	}
	if err != nil || v.Help {
		return v, err
	}
	command := v.Path[len(v.Path)-1]
	arguments := v.Argv[slices.Index(v.Argv, "--")+1:]
	if n := len(arguments); n > 0 && arguments[n-1] == "…" {
		arguments = arguments[:n-1]
	}
	switch _, most := cmdline.ArgumentsIn(command); {
	case v.Request != nil && !command.Requestable:
		return v, fmt.Errorf("aergo %s cannot be requested", v.Name())
	case cmdline.IsFamily(command) && len(arguments) > 0 && !strings.HasSuffix(arguments[0], "s"): // "aergo proof makes …" is prose
		return v, cmdline.UnknownCommand(command.Subcommands, "aergo "+v.Name(), arguments[0])
	case !cmdline.IsFamily(command) && len(arguments) > most && !slices.ContainsFunc(arguments, func(w string) bool { return open(w) || plainWord().MatchString(w) }):
		return v, fmt.Errorf("aergo %s takes at most %d arguments", v.Name(), most)
	}
	return v, nil
}

// takesFlag reports whether the parser accepts a flag after the words of a command.
func takesFlag(command []string, flag string) bool {
	_, err := cmdline.ParseCommandLine(flags.Global(), allCommands(), append(slices.Clone(command), flag, "VALUE"))
	return err == nil
}

// commandOf returns the words that name the command of an invocation.
func commandOf(v cmdline.Invocation) []string {
	words := strings.Fields(v.Name())
	if v.Request != nil {
		return append([]string{"request"}, words...)
	}
	return words
}
