// Package templates has the contracts that aergo contract new writes. Programs that do not link the command get the coin here.
package templates

import _ "embed" // for Coin

// Coin is the source of the template coin.
//
//go:embed coin.sql
var Coin string
