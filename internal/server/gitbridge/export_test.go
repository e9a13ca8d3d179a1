package gitbridge

// Forget does what an erasure does to a gate.
func (g *Gate) Forget() error { return g.forget() }

// Fill stores bytes under a number.
func (g *Gate) Fill(n byte, data []byte) error { return g.objects.set('x', []byte{n}, data) }
