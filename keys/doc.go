// Package keys makes and loads the keys that sign, from files or an SSH agent, and finds
// their accounts.
//
// Every program that writes needs a key from here. Most pass it to package aergo, at github.com/aergo-git/aergo-git, which opens
// the ledger.
//
//	key, err := keys.New(nil)
//	account := keys.Account(key)
package keys
