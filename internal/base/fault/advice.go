package fault

import (
	"regexp"
	"strings"
)

var (
	// sentence matches up to a full stop that a space follows, or to the end.
	sentence = regexp.MustCompile(`(?s).+?(\. +|$)`)
	flag     = regexp.MustCompile(`\B--[a-z][a-z-]*`)
)

// ForProtocol rewrites the advice of an error for a client that has no command line, such as one of the HTTP API or the SQL port.
// equivalents has the protocol's own words for flags. A sentence that advises adding or omitting another flag is marked as being
// about the command. Whole commands, such as "aergo grant writer --to bob", stay as they are.
func ForProtocol(advice string, equivalents map[string]string) string {
	return sentence.ReplaceAllStringFunc(advice, func(s string) string {
		bare, _, _ := strings.Cut(s, "aergo ")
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
