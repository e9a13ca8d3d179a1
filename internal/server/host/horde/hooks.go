package horde

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/crypto/curve25519"
	"golang.org/x/crypto/nacl/box"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// DelegatedHook is a hook that an owner hands to nodes. The nodes sign with the hook's own key, so its calls take effect once wherever it runs.
type DelegatedHook struct {
	Ledger objectstore.Hash `json:"ledger"` // anybody at the hub could put the encrypted hook into the job of another ledger
	Hook   hook.Hook        `json:"hook"`
	Module string           `json:"module"` // the hash of a file of the ledger
	Calls  []string         `json:"calls"`
	Seed   []byte           `json:"seed"` // of the hook's key
}

// EncryptHooks encrypts hooks, so that only these nodes can read them.
func EncryptHooks(hooks []DelegatedHook, nodes []Member) (string, error) {
	if len(hooks) == 0 {
		return "", nil
	}
	plain, err := json.Marshal(hooks)
	if err != nil {
		return "", err
	}
	boxes := map[objectstore.Account][]byte{}
	for _, m := range nodes {
		key, err := hex.DecodeString(m.Lockbox)
		if err != nil || len(key) != 32 {
			return "", fmt.Errorf("node %s has no key for hooks", m.Name)
		}
		if boxes[m.Account], err = box.SealAnonymous(nil, plain, (*[32]byte)(key), rand.Reader); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(boxes)
	return string(text), err
}

// lockbox is the key pair with which a node reads its hooks.
type lockbox struct{ public, secret [32]byte }

// openLockbox reads the key in a file, and makes it the first time.
func openLockbox(file string) (b lockbox, err error) {
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		data = make([]byte, 32)
		rand.Read(data)
		err = atomicfile.Replace(file, data, 0o600)
	}
	if err != nil {
		return b, err
	}
	public, err := curve25519.X25519(data, curve25519.Basepoint)
	if err != nil {
		return b, fmt.Errorf("%s is damaged: %w", file, err)
	}
	return lockbox{[32]byte(public), [32]byte(data)}, nil
}

// open returns the hooks that EncryptHooks has encrypted for an account and a ledger.
func (b lockbox) open(text string, account objectstore.Account, ledger objectstore.Hash) (hooks []DelegatedHook, err error) {
	if text == "" {
		return nil, nil
	}
	var boxes map[objectstore.Account][]byte
	if err := json.Unmarshal([]byte(text), &boxes); err != nil {
		return nil, err
	}
	plain, ok := box.OpenAnonymous(nil, boxes[account], &b.public, &b.secret)
	if !ok {
		return nil, errors.New("the hooks are not encrypted for this node")
	}
	if err := json.Unmarshal(plain, &hooks); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(hooks, func(h DelegatedHook) bool {
		return h.Ledger != ledger || len(h.Seed) != ed25519.SeedSize || len(h.Hook.Program) == 0
	}) {
		return nil, errors.New("a hook belongs to another ledger, or has no key or no program")
	}
	return hooks, nil
}

// install makes these hooks the hooks of a replica. A hook that stays keeps its position. No hook may run meanwhile.
// Each hook gets a copy of its module, which counts against the reserved bytes.
//
// Anybody can encrypt for a node. So a hook reads with the rights of its key, whatever else it claims.
func install(r *repo.Repository, hooks []DelegatedHook, reserved int64) error {
	dir := filepath.Join(r.Dir(), ".aergo")
	old, err := hook.List(dir)
	if err != nil {
		return err
	}
	for _, h := range old {
		if !slices.ContainsFunc(hooks, func(x DelegatedHook) bool {
			return x.Hook.Name == h.Name && x.Hook.On == h.On && x.Hook.Branch == h.Branch && h.Sandboxed() && slices.Equal(x.Hook.Program[1:], h.Program[1:])
		}) {
			if err := token.Remove(token.Folder(dir), h.Name); err != nil {
				return err
			}
			if err := hook.Remove(dir, h.Name); err != nil {
				return err
			}
		}
	}
	room := reserved - tenant.SizeOf(r.Dir())
	for _, x := range hooks {
		key, name := ed25519.NewKeyFromSeed(x.Seed), x.Hook.Name
		module, err := moduleOf(r, x.Module, keys.Account(key))
		if err != nil {
			return fmt.Errorf("hook %.100s: %w", name, err)
		}
		if had, err := os.Stat(filepath.Join(hook.Folder(dir, name), name+".wasm")); err == nil {
			room += had.Size()
		}
		if room -= int64(len(module)); room < 0 {
			return tooLarge(reserved)
		}
		h, err := hook.Set(dir, hook.Hook{
			Name: name, On: x.Hook.On, Branch: x.Hook.Branch, After: x.Hook.After, Fetch: x.Hook.Fetch, Seconds: min(x.Hook.Seconds, hookSeconds),
			Account: string(keys.Account(key)), Signs: true, Program: append([]string{name + ".wasm"}, x.Hook.Program[1:]...), Folder: hook.Folder(dir, name),
		})
		if err != nil {
			return err
		}
		if err := atomicfile.Replace(h.Module(), module, 0o600); err != nil {
			return err
		}
		if err := token.Put(token.Folder(dir), token.Token{Name: name, Calls: x.Calls, Key: key}); err != nil {
			return err
		}
	}
	return nil
}

// moduleOf reads a file that an account may read.
func moduleOf(r *repo.Repository, hash string, account objectstore.Account) ([]byte, error) {
	name, err := objectstore.ParseHash(hash)
	if err != nil {
		return nil, err
	}
	if ok, err := r.As(account).Node(nil).Names(name); err != nil || !ok {
		return nil, errors.Join(err, errors.New("its module is not a file of the ledger yet"))
	}
	f, err := r.Files().Open(name)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.NewSectionReader(f, 0, min(f.Size, hook.MostModule+1))) // the sandbox refuses a longer one
}
