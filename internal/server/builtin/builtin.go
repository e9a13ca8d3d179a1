// Package builtin recognises the contracts that the program deploys for its own use, such as that of merge requests.
package builtin

import "github.com/aergo-git/aergo-git/internal/base/portable"

// Same reports whether a deployed source is that of a built-in contract. Line ends do not count, because release 1.1
// deploys the sources with CRLF if it is built from such a checkout.
func Same(deployed, builtIn string) bool {
	return portable.Source(deployed) == portable.Source(builtIn)
}
