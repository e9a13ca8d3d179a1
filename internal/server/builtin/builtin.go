// Package builtin recognises the contracts that the program deploys for its own use, such as that of merge requests.
package builtin

import "strings"

// Same reports whether a deployed source is that of a built-in contract. Line ends do not count, because release 1.1
// deploys the sources with CRLF if it is built from such a checkout.
func Same(deployed, builtIn string) bool {
	return strings.ReplaceAll(deployed, "\r\n", "\n") == strings.ReplaceAll(builtIn, "\r\n", "\n")
}
