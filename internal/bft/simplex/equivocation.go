package simplex

// Contradict tells whether no honest validator signs both ballots.
func Contradict(a, b Ballot) bool {
	if a.Epoch != b.Epoch || a.Round != b.Round || a.Kind < Vote || a.Kind > Final {
		return false
	}
	return a.Kind == b.Kind && a.Block != b.Block || a.Kind != Vote && a.Kind+b.Kind == Skip+Final && a.Kind != b.Kind
}

// detectEquivocation looks for another ballot of the same validator that contradicts a valid one.
func (c *Core) detectEquivocation(v Signed) {
	for _, kind := range []Kind{v.Kind, Skip + Final - v.Kind} {
		if was, ok := c.firstSeen[slot{kind, v.Round, v.By}]; ok && !c.equivocators[v.By] && Contradict(was.Ballot, v.Ballot) {
			c.equivocators[v.By], c.out.Equivocations = true, append(c.out.Equivocations, [2]Signed{was, v}) // one proof is enough
		}
	}
}
