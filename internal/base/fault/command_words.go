package fault

import (
	"regexp"
	"strings"
)

// Advice from another server arrives as text, without its kind. The functions of this file recognise only the syntax of the
// command line in it: the program's name, and flags.

// commandStart begins each command in an advice.
const commandStart = "aergo "

var (
	// sentence matches up to a full stop that a space follows, or to the end.
	sentence = regexp.MustCompile(`(?s).+?(\. +|$)`)
	flag     = regexp.MustCompile(`\B--[a-z][a-z-]*`)
)

// NamesCommand reports whether an advice has a command line in it.
func NamesCommand(advice string) bool { return strings.Contains(advice, commandStart) }

// NamesFlag reports whether an advice has a flag of the command in it.
func NamesFlag(advice string) bool { return flag.MatchString(advice) }

// ForProtocol rewrites the advice of an error for a client that has no command line, such as one of the HTTP API or the SQL port.
// equivalents has the protocol's own words for flags. A sentence that advises adding or omitting another flag is marked as being
// about the command. Whole commands, such as "aergo grant writer --to bob", stay as they are.
func ForProtocol(advice string, equivalents map[string]string) string {
	return sentence.ReplaceAllStringFunc(advice, func(s string) string {
		bare, _, _ := strings.Cut(s, commandStart)
		command := s[len(bare):]
		bare = flag.ReplaceAllStringFunc(bare, func(name string) string {
			if word, ok := equivalents[name]; ok {
				return word
			}
			return name
		})
		if flag.MatchString(bare) {
			return "Only with the aergo command: " + bare + command
		}
		return bare + command
	})
}
