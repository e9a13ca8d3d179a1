// Package clients has the clients of the API in other languages, one file each with a stub of its types.
// Users copy a file, or install the package that packaging/clients.sh makes of it.
//
// A Go program needs it only to hand out these files. To use a ledger from Go, start with package aergo, at
// github.com/aergo-git/aergo-git.
package clients

import _ "embed"

// JavaScript is aergo.js, which the pages of a server use, too.
//
//go:embed aergo.js
var JavaScript []byte
