package infer

import "slices"

// A group has the rows of two versions that look the same.
type group[R any] struct{ old, new []R }

// isPair tells whether no other row could be meant.
func (g group[R]) isPair() bool { return len(g.old) == 1 && len(g.new) == 1 }

// groupsOf returns the groups that have rows of both versions, in the order of the old ones. A row with an empty identity is in none.
func groupsOf[R any](old, new []R, identify func(R) string) (groups []group[R]) {
	positions := map[string]int{}
	for _, r := range old {
		id := identify(r)
		if _, isKnown := positions[id]; !isKnown {
			positions[id] = len(groups)
			groups = append(groups, group[R]{})
		}
		g := &groups[positions[id]]
		g.old = append(g.old, r)
	}
	delete(positions, "")

	for _, r := range new {
		if i, isKnown := positions[identify(r)]; isKnown {
			groups[i].new = append(groups[i].new, r)
		}
	}
	return slices.DeleteFunc(groups, func(g group[R]) bool { return len(g.new) == 0 })
}
