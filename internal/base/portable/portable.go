// Package portable removes the differences that operating systems make in a user's input. Every entrance that takes the path of a file
// or the source of a contract passes it through this package, so that the ledger gets the same bytes from each machine.
package portable

import (
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Path returns the path of a file as the ledger has it, in Unicode's normal form C. macOS writes é as e and an accent, and other systems
// as one letter. A name without a leading slash stays as it is, because it is a cell, whose key must match exactly.
func Path(path string) string {
	if !strings.HasPrefix(path, "/") {
		return path
	}
	return norm.NFC.String(path)
}

// Source returns the source of a contract with LF as its line ends. Git for Windows checks files out with CRLF.
func Source(source string) string { return strings.ReplaceAll(source, "\r\n", "\n") }
