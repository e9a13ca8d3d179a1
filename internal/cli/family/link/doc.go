// Package link has the commands for coins and linked ledgers: send, link and market.
package link
