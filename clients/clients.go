// Package clients has the clients of the API in other languages, one file each with a stub of its types.
// Users copy a file, or install the package that packaging/clients.sh makes of it.
package clients

import _ "embed"

// JavaScript is aergo.js, which the pages of a server use, too.
//
//go:embed aergo.js
var JavaScript []byte
