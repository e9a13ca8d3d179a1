package function

import (
	"sync"
)

// loaded has the libraries of this process. Ledgers share it, since a library depends on its code alone.
var loaded = cache{room: 1 << 30, entries: map[key]*entry{}}

// leastSize is what an entry counts at least. So the cache has at most 256 entries, each with some mappings and a file.
const leastSize = 4 << 20

type key struct {
	hash    [32]byte
	scripts bool
}

// cache keeps the libraries that were used last, and verdicts on code that cannot be loaded.
type cache struct {
	room int // bytes

	mu      sync.Mutex // guards the following, and the use and size of entries
	entries map[key]*entry
	uses    uint64
}

type entry struct {
	use  uint64
	size int

	mu      sync.Mutex // is held while the library loads
	library *Library
	verdict error
}

// get calls load unless the cache has the answer. Callers with the same key wait for each other. An error of this machine is not
// kept.
func (c *cache) get(k key, load func() (*Library, error)) (*Library, error) {
	c.mu.Lock()
	e := c.entries[k]
	if e == nil {
		e = &entry{}
		c.entries[k] = e
	}
	c.uses++
	e.use = c.uses
	c.mu.Unlock()

	e.mu.Lock()
	defer e.mu.Unlock()
	if e.library != nil || e.verdict != nil {
		return e.library, e.verdict
	}
	library, err := load()
	size := leastSize
	if err == nil {
		e.library, size = library, max(size, library.size)
	} else if Judged(err) {
		e.verdict = err
	}
	c.keep(e, size)
	return library, err
}

// keep notes the size of an entry, and drops the oldest others until all fit. Who still uses a dropped library can go on.
func (c *cache) keep(kept *entry, size int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	kept.size = size
	for {
		var oldest key
		total, use := 0, c.uses+1
		for k, e := range c.entries {
			if total += e.size; e != kept && e.use < use {
				oldest, use = k, e.use
			}
		}
		if total <= c.room || use > c.uses {
			return
		}
		delete(c.entries, oldest)
	}
}
