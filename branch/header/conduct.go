package header

// Conduct is a block's record of how the producers of a council have behaved. Package internal/bft/validatorset makes and checks it.
type Conduct struct {
	// Missed is how many turns just before the turn of the block have passed without a proposal. A quorum has agreed to skip them.
	Missed uint64 `cbor:"1,keyasint,omitempty"`
	// Lie proves that one of the producers has lied.
	Lie []byte `cbor:"2,keyasint,omitempty"`

	// The remaining fields are derived from Missed, Lie and the parent. A producer is identified by its index in the
	// protection's producers, followed by its stand-bys. Seats lists the active producers, then the waiting ones; empty means
	// the original order.
	Seats []byte `cbor:"3,keyasint,omitempty"`
	Late  []byte `cbor:"4,keyasint,omitempty"` // recently missed turns of each producer; empty if all are 0
	Liars []byte `cbor:"5,keyasint,omitempty"` // producers who lose their seats when the epoch ends

	// Ranking lists the producers that have stake in the parent's state, the highest stake first.
	Ranking []byte `cbor:"6,keyasint,omitempty"`
}

// Empty reports whether no field is set.
func (c *Conduct) Empty() bool {
	return c.Missed == 0 && len(c.Lie)+len(c.Seats)+len(c.Late)+len(c.Liars)+len(c.Ranking) == 0
}
