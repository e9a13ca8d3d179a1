// Package lazyregexp compiles a regular expression when it is first used. Every command pays for the package variables of the
// whole program when it starts, and most commands use none of its patterns.
package lazyregexp

import (
	"regexp"
	"sync"
)

// New returns a function that returns the compiled pattern. That function panics if the pattern is invalid.
func New(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}
