package function

import (
	"errors"
	"sync"
	"time"
)

// loaded has the libraries of this process. Ledgers share it, since a library depends on its code alone.
var loaded = cache{room: 1 << 30, entries: map[key]*entry{}}

// ErrLate is the error of loading a library if the deadline passes first.
var ErrLate = errors.New("the deadline has passed")

// slots has a place for each load with a deadline. Such a load may outlast its caller, because compiling cannot be stopped.
var slots = make(chan struct{}, 2)

// leastSize is what an entry counts at least. So the cache has at most 256 entries, each with some mappings and a file.
const leastSize = 4 << 20

type key struct {
	hash        [32]byte
	interpreter *Interpreter // nil for a module
}

// cache keeps the libraries that were used last, and verdicts on code that cannot be loaded.
type cache struct {
	room int // bytes

	mu      sync.Mutex // guards the following, and the fields of entries
	entries map[key]*entry
	uses    uint64
}

type entry struct {
	loading sync.Mutex // is held while the library loads

	use     uint64
	library *Library
	verdict error
}

// size returns the bytes that an entry holds now. Library.Size covers one instance.
func (e *entry) size() int {
	if e.library == nil || e.library.image == nil {
		return leastSize
	}
	return e.library.Size() + max(e.library.image.Idle()-1, 0)*(e.library.image.Size()+leastSize)
}

// A loader loads a library. It gives stop to the start of its module.
type loader func(stop func() error) (*Library, error)

// get calls load unless the cache has the answer. Callers with the same key wait for each other. An error of this machine is not
// kept. After until, unless that is zero, get returns ErrLate. A compiler then goes on, and leaves its machine code on the disk.
func (c *cache) get(k key, until time.Time, load loader) (*Library, error) {
	c.mu.Lock()
	e := c.entries[k]
	if e == nil {
		e = &entry{}
		c.entries[k] = e
	}
	c.uses++
	e.use = c.uses
	c.trim(e)
	library, err := e.library, e.verdict
	c.mu.Unlock()
	if library != nil || err != nil {
		return library, err
	}
	if until.IsZero() {
		return c.fill(e, load, nil)
	}

	deadline, done := time.After(time.Until(until)), make(chan struct{})
	stop := func() error {
		if time.Now().After(until) {
			return ErrLate
		}
		return nil
	}
	if stop() != nil {
		return nil, ErrLate
	}
	select {
	case slots <- struct{}{}:
	case <-deadline:
		return nil, ErrLate
	}
	go func() {
		library, err = c.fill(e, load, stop)
		<-slots
		close(done)
	}()
	select {
	case <-done:
		return library, err
	case <-deadline:
		return nil, ErrLate
	}
}

// fill loads the library of an entry, unless another caller has been faster.
func (c *cache) fill(e *entry, load loader, stop func() error) (*Library, error) {
	e.loading.Lock()
	defer e.loading.Unlock()
	if e.library != nil || e.verdict != nil {
		return e.library, e.verdict
	}
	library, err := load(stop)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		e.library = library
	} else if Judged(err) {
		e.verdict = err
	}
	c.trim(e)
	return library, err
}

// trim drops the oldest entries but one until all fit. Who still uses a dropped library can go on.
func (c *cache) trim(kept *entry) {
	for {
		var oldest key
		total, use := 0, c.uses+1
		for k, e := range c.entries {
			if total += e.size(); e != kept && e.use < use {
				oldest, use = k, e.use
			}
		}
		if total <= c.room || use > c.uses {
			return
		}
		delete(c.entries, oldest)
	}
}
