// Package personal has the rule for the names of personal contracts. Such a name begins with a prefix that is derived from an account:
//
//	account   ag1qyg6mdqxajhuvtplnytztdc404kre9cvj3pp9mpqtl9ez4nx4z0uq6wqmgr
//	contract  by_qyg6mdqxajhuvtplnytztd_shop
//
// From engine 3 on, only that account can deploy under the prefix. So anybody can be allowed to deploy without taking a name from
// somebody else. The rule belongs to engine 3, and cannot change.
package personal

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
)

const (
	marker        = "by_"
	accountMarker = "ag1"
	accountDigits = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
	// digits is how much of an account a prefix has. That is the account's kind, and 102 bits of its hash.
	digits = 22
)

// Prefix returns how the names of an account's personal contracts begin. It is "" for a text that is too short for an account.
func Prefix[Account ~string](account Account) string {
	rest, isAccount := strings.CutPrefix(string(account), accountMarker)
	if !isAccount || len(rest) < digits {
		return ""
	}
	return marker + rest[:digits] + "_"
}

// Is reports whether a contract's name is a personal one.
func Is(contract string) bool {
	rest, isMarked := strings.CutPrefix(contract, marker)
	if !isMarked || len(rest) <= digits || rest[digits] != '_' {
		return false
	}
	return strings.Trim(rest[:digits], accountDigits) == ""
}

// IsOf reports whether a contract's name is a personal one of an account.
func IsOf[Account ~string](contract string, account Account) bool {
	prefix := Prefix(account)
	return prefix != "" && strings.HasPrefix(contract, prefix)
}

// Name returns the name of an account's personal contract. A name that is personal already stays as it is.
func Name[Account ~string](account Account, name string) string {
	if Is(name) {
		return name
	}
	return Prefix(account) + name
}

// NamesTable reports whether a user's text is the name of a table, with or without its contract. The table of a personal contract must be
// named with it, because anybody could otherwise change what a name means.
func NamesTable(text, contract, table string) bool {
	return unicode15.EqualFold(text, contract+"."+table) || unicode15.EqualFold(text, table) && !Is(contract)
}
