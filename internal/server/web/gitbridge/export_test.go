package gitbridge

// Forget does what an erasure does to a gate.
func (g *Projection) Forget() error { return g.forget() }

// Fill stores bytes under a number.
func (g *Projection) Fill(n byte, data []byte) error { return g.objects.set('x', []byte{n}, data) }
