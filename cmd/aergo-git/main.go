// Command aergo-git is a Git-style ledger with SQL contracts: see package internal/cli.
package main

import (
	_ "github.com/aergo-git/aergo-git/internal/base/gcpace/delay"
	"github.com/aergo-git/aergo-git/internal/cli"
)

func main() { cli.Main() }
