package filemerge

import (
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/objectstore"
)

// rulesOf returns the merge rules of a file: those of the target, or those of the source if the target has never had any. So a branch that
// is older than the rules obeys them when it merges main.
func (m *Merger) rulesOf(name string) (plainrules.Rules, error) {
	var states []objectstore.Hash
	for _, head := range []objectstore.Hash{m.Past.Target, m.Terms.Source} {
		if head.IsZero() {
			continue
		}
		block, err := m.Past.History.Read(head)
		if err != nil {
			return nil, err
		}
		states = append(states, block.State)
	}
	return plainrules.Load(m.Past.Engine, name, states...)
}
