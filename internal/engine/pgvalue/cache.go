package pgvalue

import "sync"

// cache spares the parsing of a short text that a statement passes for each row.
type cache[T any] struct {
	mu     sync.Mutex // guards values
	values map[string]T
}

const (
	maxCached     = 128
	maxCachedText = 4096
)

func (c *cache[T]) get(text string, parse func(string) (T, error)) (T, error) {
	c.mu.Lock()
	v, ok := c.values[text]
	if c.mu.Unlock(); ok {
		return v, nil
	}
	v, err := parse(text)
	if err != nil || len(text) > maxCachedText {
		return v, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.values == nil || len(c.values) == maxCached {
		c.values = map[string]T{}
	}
	c.values[text] = v
	return v, nil
}
