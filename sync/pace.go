package sync

import (
	"io"
	"time"
)

// pace is how slow the other side may be: see firstWait.
type pace struct {
	left  time.Duration // the time that the next byte may take
	pause time.Duration // the most that left can become
	calm  bool          // the other side rarely sends: any byte resets left to pause
}

// moved notes that n bytes came after a wait.
func (p *pace) moved(wait time.Duration, n int) {
	gain := time.Duration(n) * perByte
	if p.calm && n > 0 {
		gain = p.pause
	}
	p.left = min(p.left-wait+gain, p.pause)
}

// paced is a reader that enforces a pace. Time between two reads does not count.
type paced struct {
	io.Reader
	pace
	begins func(left time.Duration) // a read has to end within this time
	ends   func()
}

func (p *paced) Read(data []byte) (int, error) {
	p.begins(p.left)
	began := time.Now()
	n, err := p.Reader.Read(data)
	p.ends()
	p.moved(time.Since(began), n)
	return n, err
}
