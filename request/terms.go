package request

// Terms are further conditions of a requested merge. Nobody signs them, and the merge record does not have them. They can only make a
// producer refuse a merge that it would otherwise make.
type Terms struct {
	Unused       bool `cbor:"1,keyasint,omitempty"` // stored requests can have this key, which demands what every merge does
	AllOrNothing bool `cbor:"2,keyasint,omitempty"` // refuse with AG0753 if a transaction would be excluded
	FastForward  bool `cbor:"3,keyasint,omitempty"` // refuse with AG0754 unless the head of the target is an ancestor of the source
}

// With returns a request of the kind Merge with the terms added to those that it has. A request with terms has version 2.
func (r Request) With(t Terms) Request {
	had := r.terms()
	t = Terms{AllOrNothing: t.AllOrNothing || had.AllOrNothing, FastForward: t.FastForward || had.FastForward}
	if t != (Terms{}) {
		r.Terms = &t
		r.Version = r.leastVersion()
	}
	return r
}

// terms returns the terms of the request, or zero terms.
func (r Request) terms() Terms {
	if r.Terms == nil {
		return Terms{}
	}
	return *r.Terms
}
