package keys

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitignore"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
)

// New makes an ed25519 key from random, or from crypto/rand if random is nil.
func New(random io.Reader) (crypto.Signer, error) {
	_, key, err := ed25519.GenerateKey(random)
	if err != nil {
		return nil, fmt.Errorf("making a key: %w", err)
	}
	return key, nil
}

// Load reads an OpenSSH private key file. Like ssh, it refuses a file that other users
// can read or write (except on Windows, which has no such modes). Load calls passphrase
// only if the file is encrypted. A nil passphrase means that there is no user to ask.
func Load(path string, passphrase func() ([]byte, error)) (crypto.Signer, error) {
	if info, err := os.Stat(path); err == nil && runtime.GOOS != "windows" && info.Mode().IsRegular() && info.Mode().Perm()&0o077 != 0 {
		return nil, fault.New(fault.InvalidValue, "Protect the key with: chmod 600 "+path, "key %s has mode %04o: other users of this machine can read or change it, so it was not used", path, info.Mode().Perm())
	}
	pem, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fault.New(fault.NoSuchObject, "List your keys with aergo key list, or make one with aergo key new.", "there is no key file %s: %w", path, err)
	}
	if err != nil {
		return nil, fault.New(fault.FileAccess, "", "key %s cannot be read: %w", path, err)
	}
	if sign.IsHardwareFile(pem) {
		return nil, fault.New(fault.HardwareKeyMisuse, "Add the key with ssh-add "+path+", then use --key agent:… (see aergo key list).", "key %s is in a hardware device, which signs only through ssh-agent", path)
	}
	key, err := sign.ParsePrivateKey(pem, nil)
	var locked *sign.PassphraseError
	if !errors.As(err, &locked) {
		if err != nil {
			return nil, fault.New(fault.InvalidValue, "To make a key: aergo key new NAME", "key %s cannot be used: %w", path, err)
		}
		return undamaged(path, key)
	}
	if passphrase == nil {
		return nil, fault.New(fault.PermissionDenied, "Run this on a terminal, or use a key without a passphrase.", "key %s has a passphrase, but there is no terminal to ask for it", path)
	}
	phrase, err := passphrase()
	if err != nil {
		return nil, fmt.Errorf("asking for the passphrase of %s: %w", path, err)
	}
	if key, err = sign.ParsePrivateKey(pem, phrase); err != nil {
		return nil, fault.New(fault.PermissionDenied, "Try again with the right passphrase.", "key %s cannot be unlocked: %w", path, err)
	}
	return undamaged(path, key)
}

// LoadOrCreate loads the unencrypted key in a file, or makes one and saves it there. Processes that call it at the same time get the
// same key. In a Git work tree, it adds the file to the .gitignore beside it.
func LoadOrCreate(path string) (crypto.Signer, error) {
	if err := gitignore.File(path); err != nil {
		return nil, err
	}
	key, err := Load(path, nil)
	if !errors.Is(err, fs.ErrNotExist) {
		return key, err
	}

	key, err = New(nil)
	if err != nil {
		return nil, err
	}
	err = Save(path, key, "", nil)
	if fault.Is(err, fault.AlreadyExists) {
		return Load(path, nil)
	}
	if err != nil {
		return nil, err
	}
	return key, nil
}

// undamaged checks that the two halves of a key belong together. A key file has no checksum, and after one flipped bit the key
// would put invalid signatures into a ledger.
func undamaged(path string, key ed25519.PrivateKey) (crypto.Signer, error) {
	if !key.Equal(ed25519.NewKeyFromSeed(key.Seed())) {
		return nil, fault.New(fault.InvalidValue, "Copy the key file from your backup.", "key %s is damaged: its private half does not match its public half", path)
	}
	return key, nil
}

// Save writes a private key as an OpenSSH file that only its owner can read. It never
// overwrites a file. With an empty passphrase the file is not encrypted. In a Git work tree, it adds the file to the .gitignore beside it.
func Save(path string, key crypto.Signer, comment string, passphrase []byte) error {
	private, ok := key.(ed25519.PrivateKey)
	if !ok {
		return fmt.Errorf("saving key %s: this program does not have its private half", path)
	}
	pem, err := sign.MarshalPrivateKey(private, comment, passphrase)
	if err != nil {
		return fmt.Errorf("saving key %s: %w", path, err)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("saving key %s: %w", path, err)
	}
	if err := gitignore.File(path); err != nil {
		return fmt.Errorf("saving key %s: %w", path, err)
	}
	err = atomicfile.Create(path, pem, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return fault.New(fault.AlreadyExists, "Choose another name; keys are never overwritten.", "key %s exists already", path)
	}
	if err != nil {
		return fmt.Errorf("saving key %s: %w", path, err)
	}
	return nil
}

// PublicLine returns the key's line for authorized_keys and allowed_signers files.
func PublicLine(key crypto.Signer, comment string) string {
	pub, err := PublicKey(key)
	if err != nil {
		return ""
	}
	line, err := sign.MarshalPublicKey(pub, comment)
	if err != nil {
		return ""
	}
	return line
}

// Account returns the account that was made from this one key. It is empty for a key that
// is not ed25519.
func Account(key crypto.Signer) objectstore.Account {
	pub, err := PublicKey(key)
	if err != nil {
		return ""
	}
	d, err := sign.KeyDescriptor(pub)
	if err != nil {
		return ""
	}
	return objectstore.Account(sign.AccountOf(d))
}

func PublicKey(key crypto.Signer) ([]byte, error) {
	pub, err := sign.KeyOf(key)
	if fault.Of(err) != nil {
		return nil, err
	}
	if err != nil {
		return nil, fault.New(fault.InvalidValue, "Make an ed25519 key with aergo key new NAME, or ssh-keygen -t ed25519.", "this key cannot be used: %w", err)
	}
	return pub, nil
}

// Descriptor returns the descriptor and the account of one key, from its public line
// ("ssh-ed25519 AAAA…").
func Descriptor(line string) ([]byte, objectstore.Account, error) {
	pub, _, err := sign.ParsePublicKey(line)
	if err != nil {
		return nil, "", fault.New(fault.InvalidValue, "Give an ed25519 key, as printed by: aergo key show NAME --public", "this is not a public key: %w", err)
	}
	d, err := sign.KeyDescriptor(pub)
	if err != nil {
		return nil, "", fault.New(fault.InvalidValue, "Give an ed25519 key, as printed by: aergo key show NAME --public", "this key cannot be used: %w", err)
	}
	return d.Bytes(), objectstore.Account(sign.AccountOf(d)), nil
}

// Same reports whether a public line has the key with this point of 32 bytes.
func Same(line string, point []byte) bool {
	pub, _, err := sign.ParsePublicKey(line)
	return err == nil && bytes.Equal(sign.Point(pub), point)
}

// Public is a key, in its stored form, without its private half.
type Public []byte

func (p Public) Public() crypto.PublicKey {
	key, err := sign.PublicKey(p)
	if err != nil {
		return nil
	}
	return key
}

func (p Public) Sign(io.Reader, []byte, crypto.SignerOpts) ([]byte, error) {
	return nil, errors.New("the private half of this key is not available")
}

// Joint returns the descriptor and the account of several keys, from their public lines.
// threshold of the keys must sign together.
func Joint(threshold int, lines []string) ([]byte, objectstore.Account, error) {
	bad := func(err error) ([]byte, objectstore.Account, error) {
		return nil, "", fault.New(fault.InvalidValue, "Give ed25519 keys, as printed by: aergo key show NAME --public", "these keys cannot form an account: %w", err)
	}
	keys := make([][]byte, len(lines))
	for i, line := range lines {
		pub, _, err := sign.ParsePublicKey(line)
		if err != nil {
			return bad(err)
		}
		keys[i] = pub
	}
	d, err := sign.MofNDescriptor(threshold, keys...)
	if err != nil {
		return bad(err)
	}
	return d.Bytes(), objectstore.Account(sign.AccountOf(d)), nil
}

// Agent returns a key of the ssh-agent at a socket (SSH_AUTH_SOCK). which is the key's
// comment, its fingerprint (SHA256:…) or its public line. With "verify-required " before
// it, a hardware key signs for the account that requires its PIN. The private half stays
// in the agent. Agent fails with AG0520 if no agent answers, and with AG0521 if the agent
// has no such key, or several.
func Agent(socket, which string) (crypto.Signer, error) {
	if socket == "" {
		return nil, fault.New(fault.AgentNotRunning, "Start one: eval $(ssh-agent)", "no ssh-agent is running for this shell: SSH_AUTH_SOCK is not set")
	}
	keys, err := sign.Agent{Socket: socket}.Keys()
	if err != nil {
		return nil, fault.New(fault.AgentNotRunning, "Start one: eval $(ssh-agent)", "ssh-agent gave no list of keys: %w", err)
	}
	which, verified := strings.CutPrefix(which, "verify-required ")
	var found []sign.AgentKey
	var names []string
	for _, k := range keys {
		pub, err := sign.KeyOf(k)
		if err != nil {
			continue
		}
		line, err := sign.MarshalPublicKey(pub, "")
		if err != nil {
			continue
		}
		if k.Comment == which || sign.Fingerprint(pub) == which || line == which || strings.HasPrefix(which, line+" ") {
			found = append(found, k)
		}
		names = append(names, k.Comment+" ("+sign.Fingerprint(pub)+")")
	}
	if len(found) == 1 && verified {
		key, ok := found[0].Verified()
		if !ok {
			return nil, fault.New(fault.HardwareKeyMisuse, "Leave out verify-required.", "key %s is not a hardware key, so it has no PIN", which)
		}
		return key, nil
	}
	if len(found) == 1 {
		return found[0], nil
	}
	has := "It has no keys."
	if len(names) > 0 {
		has = "It has: " + strings.Join(names, ", ")
	}
	if len(found) > 1 {
		return nil, fault.New(fault.AgentKeyMissing, "Name the key by its fingerprint. "+has, "ssh-agent has %d keys called %s, so it is not clear which is meant", len(found), which)
	}
	return nil, fault.New(fault.AgentKeyMissing, has+"  Add one: ssh-add FILE", "ssh-agent has no ed25519 key %s", which)
}
