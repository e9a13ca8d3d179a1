package hook

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/server/hook/hookchain"
)

// errStopped marks a message that would take a chain of hooks past its limits.
var errStopped = errors.New("a chain of hooks was stopped")

// chainCalls counts the calls that one hook has made in recent chains, by their roots. The depth alone would be a weak bound:
// hooks that print two calls each double their number at every step.
//
// It remembers at least the last maxChains chains, until the hook restarts. The limit on the depth needs no memory.
type chainCalls struct{ recent, older map[string]int }

func (c *chainCalls) of(root string) int { return max(c.recent[root], c.older[root]) }

func (c *chainCalls) add(root string, calls int) {
	if root == "" {
		return
	}
	calls += c.of(root)
	if c.recent == nil || len(c.recent) >= maxChains {
		c.older, c.recent = c.recent, map[string]int{}
	}
	c.recent[root] = calls
}

// check fails with errStopped if a hook may not continue a chain.
func (c *chainCalls) check(h Hook, chain hookchain.Chain) error {
	depth, made, circle := len(chain.Hooks), c.of(chain.Root), chain.Circle(h.Name)
	switch {
	case depth == 0 || h.URL == "" && !h.Signs:
		return nil
	case circle != "" && (depth >= maxDepth || made >= maxCircleCalls):
		return fmt.Errorf("%w at depth %d, because it runs in a circle: %s", errStopped, depth, circle)
	case depth > maxDepth || depth == maxDepth && h.Signs: // most URLs only listen, so they still get the last event
		return fmt.Errorf("%w at the depth limit of %d: %s", errStopped, maxDepth, chain)
	case made >= maxChainCalls:
		return fmt.Errorf("%w after %d calls of this hook: %s", errStopped, made, chain)
	}
	return nil
}
