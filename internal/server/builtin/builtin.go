// Package builtin recognises the contracts that the program deploys for its own use, such as that of merge requests.
package builtin

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/portable"
)

// Same reports whether a deployed source is that of a built-in contract. Stored ledgers have two more forms of each source: releases
// up to 1.3 have deployed it in dialect 1, and release 1.1 with CRLF if it was built from such a checkout.
func Same(deployed, builtIn string) bool {
	deployed, builtIn = portable.Source(deployed), portable.Source(builtIn)
	inDialect1 := strings.Replace(builtIn, "DIALECT 2;", "DIALECT 1;", 1)
	return deployed == builtIn || deployed == inDialect1
}
