// Package hookchain records which hooks have led to a call, so that hooks which trigger each other can be stopped.
//
// A chain is written as
//
//	hook chain 3fa2c1d9e0ab.0: buy > count
//
// This text is the signed message of a hook's call, so every replica knows it, also after a restart. A webhook takes it to another
// ledger in a header. It is only its signer's claim, so it may hold an event back for the user to see, but must never drop one.
package hookchain

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

// Header is the HTTP header with the chain of a webhook.
const Header = "Aergo-Hook-Chain"

// Chain is the way from an event through hooks to a call. The zero value says that no hook has led to the call.
type Chain struct {
	Root  string   // the abbreviated id of the first event or block
	Hooks []string // names, the oldest first
}

const (
	prefix    = "hook chain "
	separator = " > "
	// rootDigits is how much of a hash the root keeps.
	rootDigits = 12
	// maxText leaves room for one more hook in the message of a transaction.
	maxText = 3000
)

var form = lazyregexp.New(`^` + prefix + `([0-9a-f.]{1,32}): ([a-z0-9._-]+(?:` + separator + `[a-z0-9._-]+)*)$`)

// Parse reads a chain. For any other text it returns the zero value.
func Parse(text string) Chain {
	if len(text) > maxText {
		return Chain{}
	}
	parts := form().FindStringSubmatch(text)
	if parts == nil {
		return Chain{}
	}
	return Chain{parts[1], strings.Split(parts[2], separator)}
}

// Then returns the chain after a hook has handled the event or block with an id.
func (c Chain) Then(hook, id string) Chain {
	if c.Root == "" {
		hash, _, _ := strings.Cut(id, ".")
		c.Root = hash[:min(len(hash), rootDigits)] + id[len(hash):]
	}
	return Chain{c.Root, append(slices.Clip(c.Hooks), hook)}
}

// Circle returns the way from the last run of a hook back to that hook, or "" if the hook is not in the chain.
func (c Chain) Circle(hook string) string {
	for i, name := range slices.Backward(c.Hooks) {
		if name == hook {
			return strings.Join(c.Hooks[i:], separator) + separator + hook
		}
	}
	return ""
}

// String returns the text that Parse reads, or "" for a chain without hooks.
func (c Chain) String() string {
	if len(c.Hooks) == 0 {
		return ""
	}
	return prefix + c.Root + ": " + strings.Join(c.Hooks, separator)
}
