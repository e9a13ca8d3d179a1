package sqlcontract

import (
	"sync"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
)

// A codeKey names a contract in the cache.
type codeKey struct {
	name string
	code objectstore.Hash

	// A deploy must find neither of these kinds.
	isSystem bool // it may use reserved names
	isLoaded bool // by compiler.Load, so it is not checked and has no Work
}

// A contractCache has compiled contracts. A full cache is emptied. It is safe for concurrent use.
type contractCache struct {
	mu        sync.Mutex
	contracts map[codeKey]*Contract
	bytes     int // of their sources
}

// compiled serves all engines, since a contract depends on its name and source alone.
var compiled = contractCache{contracts: map[codeKey]*Contract{}}

// Limits of a contractCache.
const (
	maxCompiled       = 4096
	maxCompiledSource = 32 << 20
)

// contract compiles a contract, or gives the cached result.
func (e *Engine) contract(name, source string, system bool) (*Contract, error) {
	key := codeKey{name: name, code: codeHash(source), isSystem: system}
	if system {
		return compiled.findOrCompile(key, source, compiler.CompileSystem)
	}
	return compiled.findOrCompile(key, source, compiler.Compile)
}

// deployedContract is contract for a source that was read from a state, and so has compiled before.
func (e *Engine) deployedContract(name, source string) (*Contract, error) {
	checked := codeKey{name: name, code: codeHash(source)}
	loaded := checked
	loaded.isLoaded = true
	for _, key := range []codeKey{loaded, checked} {
		if c := compiled.find(key); c != nil {
			return c, nil
		}
	}

	if compiler.LoadsFaster(name, source) {
		return compiled.findOrCompile(loaded, source, compiler.Load)
	}
	return compiled.findOrCompile(checked, source, compiler.Compile)
}

func (k *contractCache) find(key codeKey) *Contract {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.contracts[key]
}

func (k *contractCache) findOrCompile(key codeKey, source string, compile func(name, source string) (*Contract, error)) (*Contract, error) {
	if c := k.find(key); c != nil {
		return c, nil
	}
	c, err := compile(key.name, source)
	if err != nil {
		return nil, err
	}

	k.mu.Lock()
	defer k.mu.Unlock()
	k.bytes += len(source)
	if len(k.contracts) >= maxCompiled || k.bytes > maxCompiledSource {
		clear(k.contracts)
		k.bytes = len(source)
	}
	k.contracts[key] = c
	return c, nil
}
