package fairshare

import "sync"

// Pool is a limited number of slots, or of bytes, that many clients share.
type Pool struct {
	Limit int

	mu   sync.Mutex
	all  int
	from map[string]int // by client
}

// Acquire takes a slot for the client at an address. Call leave once to release it. ok is false if the client's share is used up.
func (p *Pool) Acquire(address string) (leave func(), ok bool) {
	who := Client(address)
	if !p.Hold(who, 1) {
		return nil, false
	}
	return sync.OnceFunc(func() { p.Hold(who, -1) }), true
}

// Hold takes more slots for a client or, if more is negative, releases some. If the client would exceed its share, Hold takes
// none and returns false.
func (p *Pool) Hold(who string, more int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	has := p.from[who]
	if more > 0 && has+more > Share(has, p.all, p.Limit) {
		return false
	}
	if p.from == nil {
		p.from = map[string]int{}
	}
	p.all += more
	if p.from[who] += more; p.from[who] == 0 {
		delete(p.from, who)
	}
	return true
}
