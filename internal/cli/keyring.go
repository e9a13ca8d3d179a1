package cli

import (
	"bytes"
	"crypto"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"golang.org/x/term"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

const defaultKey = "default"

var keyName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._@-]*$`)

// publicKey is a key of the key folder as its .pub file shows it.
type publicKey struct {
	Name    string
	Path    string // of the private key
	Account objectstore.Account
	Line    string
}

// keyFolder is where keys are kept.
func (a *app) keyFolder() (string, error) {
	if dir := a.env("AERGO_KEYS"); dir != "" {
		return dir, nil
	}
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", fault.New(fault.NoSuchKey, "Set AERGO_KEYS to a folder.", "no folder for keys can be found: %w", err)
	}
	return filepath.Join(dir, "aergo-git", "keys"), nil
}

func checkKeyName(name string) error {
	if len(name) > maxKeyName || !keyName.MatchString(name) || strings.HasSuffix(name, ".pub") {
		return usage(fault.InvalidArgument, "Use letters, digits, '.', '_', '-' and '@', for example: aergo key new alice", "%q cannot be the name of a key", name)
	}
	return nil
}

// keyPath returns the file of a key that is given by name or path.
func (a *app) keyPath(k string) (string, error) {
	if strings.ContainsAny(k, `/\`) {
		return a.path(k), nil
	}
	dir, err := a.keyFolder()
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, k)
	if _, err := os.Stat(path); err != nil {
		if _, err := os.Stat(a.path(k)); err == nil {
			return a.path(k), nil // a file in this folder, written without ./
		}
	}
	return path, nil
}

// chosenKey returns the name or path of the key to sign with: --key, or else AERGO_KEY, the
// repository's default key, the user's only key, or "default".
func (a *app) chosenKey() string {
	if a.repo != nil {
		return a.chosenKeyIn(a.repo.Dir())
	}
	return a.chosenKeyIn("")
}

// namedKey returns the key that --key or AERGO_KEY names, or "".
func (a *app) namedKey() string {
	if a.cmd != nil && a.cmd.String("key") != "" {
		return a.cmd.String("key")
	}
	return a.env("AERGO_KEY")
}

// chosenKeyIn is chosenKey for the repository in dir. dir is "" outside of a repository.
func (a *app) chosenKeyIn(dir string) string {
	if k := a.namedKey(); k != "" {
		return k
	}
	if dir != "" {
		if b, err := os.ReadFile(recordedKey(dir)); err == nil {
			if k := strings.TrimSpace(string(b)); k != "" {
				return k
			}
		}
	}
	if list := a.keys(); len(list) == 1 && a.knownKey(defaultKey).Line == "" {
		return list[0].Name
	}
	return defaultKey
}

// keyChoice lists the flags that name the user's keys. It returns "" if the user has no key.
func (a *app) keyChoice() string {
	return strings.Join(slicesx.Map(a.keys(), func(p publicKey) string { return "--key " + p.Name }), ", ")
}

// recordedKey returns the file with the name of a repository's default key.
func recordedKey(dir string) string { return inRepository(dir, "key") }

// inRepository returns the path of a file that only the command uses, next to the ledger.
func inRepository(dir, name string) string {
	if filepath.Base(dir) != ".aergo" {
		dir = filepath.Join(dir, ".aergo")
	}
	return filepath.Join(dir, name)
}

// key opens the key to sign with. It asks for a passphrase once.
func (a *app) key() (crypto.Signer, error) {
	if a.repo != nil && a.namedKey() == "" { // chosenKey would go on to another key
		if _, err := os.ReadFile(recordedKey(a.repo.Dir())); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fault.New(fault.FileAccess, "", "the name of this folder's key cannot be read: %w", err)
		}
	}
	name := a.chosenKey()
	if key := a.keyed[name]; key != nil {
		return key, nil
	}
	key, err := a.openKey(name)
	if err == nil {
		if a.keyed == nil {
			a.keyed = map[string]crypto.Signer{}
		}
		a.keyed[name] = key
	}
	return key, err
}

func (a *app) openKey(k string) (crypto.Signer, error) {
	if a.disk.link != nil {
		return a.farSigner(k)
	}
	if key, ok, err := a.fromAgent(k); ok {
		return key, err
	}
	path, err := a.keyPath(k)
	if err != nil {
		return nil, err
	}
	if pub, err := readPublic(path); err == nil && strings.HasPrefix(strings.TrimPrefix(pub.Line, "verify-required "), "sk-ssh-") {
		return keys.Agent(a.agentSocket(), pub.Line) // a hardware key
	}
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil, fault.New(fault.NoSuchKey, a.missingKeyAdvice(k, path), "there is no key %s (no file %s)", k, path)
	}
	if private, ok := strings.CutSuffix(path, ".pub"); ok {
		if _, err := readPublic(private); err == nil {
			next := "If ssh-agent has the private key, aergo key list shows its name: --key agent:COMMENT"
			if _, err := os.Stat(private); err == nil {
				next = "Name the private key: --key " + shellWord(strings.TrimSuffix(k, ".pub"))
			}
			return nil, fault.New(fault.InvalidValue, next, "%s is a public key, which cannot sign", k)
		}
	}
	key, err := keys.Load(path, nil)
	if !fault.Is(err, fault.PermissionDenied) {
		return key, err
	}
	// The key is encrypted, but ssh-agent may have it (ssh-add).
	if pub, e := readPublic(path); e == nil && a.agentSocket() != "" {
		if key, e := keys.Agent(a.agentSocket(), pub.Line); e == nil {
			return key, nil
		}
	}
	phrase := a.passphrase("Passphrase of key " + k + ": ")
	key, err = keys.Load(path, phrase)
	if f := fault.Of(err); f != nil && f.ID == fault.PermissionDenied && phrase == nil {
		f.Next = "Run the command on a terminal, add --passphrase-file FILE, or load the key into ssh-agent: ssh-add " + shellWord(path)
	}
	return key, err
}

// missingKeyAdvice says what to do if the file of the private key k does not exist.
func (a *app) missingKeyAdvice(k, path string) string {
	if _, err := readPublic(path); err == nil {
		return "Only its public half is there. Restore the file from a backup. If ssh-agent has the key, aergo key list shows its name: --key agent:COMMENT"
	}
	names := slicesx.Map(a.keys(), func(p publicKey) string { return p.Name })
	hint := "aergo key list · aergo key new " + filepath.Base(k)
	if best := closest(k, names); best != "" {
		return "Did you mean --key " + best + "?  " + hint
	}
	if k == defaultKey && len(names) > 0 {
		return "Name one of your keys: " + a.keyChoice()
	}
	return hint
}

// passphrase reads the passphrase from --passphrase-file, or asks on the terminal. Without both it
// returns nil.
func (a *app) passphrase(prompt string) func() ([]byte, error) {
	if file := a.cmd.String("passphrase-file"); file != "" {
		return func() ([]byte, error) {
			b, err := os.ReadFile(a.path(file))
			if err != nil {
				return nil, fault.New(fault.FileAccess, "", "the passphrase file cannot be read: %w", err)
			}
			line, _, _ := bytes.Cut(b, []byte("\n"))
			return bytes.TrimSuffix(line, []byte("\r")), nil
		}
	}
	return a.hidden(prompt)
}

// hidden prompts on the terminal without echo. Without a terminal it returns nil.
func (a *app) hidden(prompt string) func() ([]byte, error) {
	in, ok := a.stdin.(*os.File)
	if !ok || !a.inTerminal {
		return nil
	}
	return func() ([]byte, error) {
		fd := int(in.Fd())
		state, err := term.GetState(fd)
		if err != nil {
			return nil, fmt.Errorf("reading from the terminal: %w", err)
		}
		fmt.Fprint(a.err, prompt)
		var phrase []byte
		err = a.await(func() (err error) {
			phrase, err = term.ReadPassword(fd)
			return err
		}, func() {})
		fmt.Fprintln(a.err)
		if err != nil {
			_ = term.Restore(fd, state) // turn the echo on again after an interrupt
			return nil, err
		}
		return phrase, nil
	}
}

// keys lists the key folder by name; unreadable files are left out.
func (a *app) keys() []publicKey {
	if a.disk.link != nil {
		list, _ := a.farKeys("list", "")
		return list
	}
	dir, err := a.keyFolder()
	if err != nil {
		return nil
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*.pub"))
	var list []publicKey
	for _, f := range files {
		if k, err := readPublic(strings.TrimSuffix(f, ".pub")); err == nil {
			list = append(list, k)
		}
	}
	return list
}

// readPublic reads the .pub file beside a private key.
func readPublic(path string) (publicKey, error) {
	b, err := os.ReadFile(path + ".pub")
	if err != nil {
		return publicKey{}, err
	}
	line := strings.TrimSpace(string(b))
	_, account, err := keys.Descriptor(line)
	if err != nil {
		return publicKey{}, err
	}
	return publicKey{filepath.Base(path), path, account, line}, nil
}

// ownKey reads the public part of a key that is given by name or path; it is empty if there is no
// .pub file.
func (a *app) ownKey(name string) publicKey {
	if a.disk.link != nil {
		k, _ := a.farKey("own", name)
		return k
	}
	path, err := a.keyPath(name)
	if err != nil {
		return publicKey{}
	}
	k, _ := readPublic(path)
	return k
}

// knownKey returns the public part of a key, or nothing if the key must be unlocked first.
func (a *app) knownKey(name string) publicKey {
	if a.disk.link != nil {
		k, _ := a.farKey("known", name)
		return k
	}
	if strings.HasPrefix(name, agentPrefix) {
		k, _ := a.findKey(name)
		return k
	}
	if k := a.ownKey(name); k.Line != "" {
		return k
	}
	path, err := a.keyPath(name)
	if err != nil {
		return publicKey{}
	}
	key, err := keys.Load(path, nil)
	if err != nil {
		return publicKey{}
	}
	return publicKey{name, path, keys.Account(key), keys.PublicLine(key, "")}
}

// account returns the account of the chosen key, or "" if the key must be unlocked first.
func (a *app) account() objectstore.Account {
	k := a.knownKey(a.chosenKey())
	if k.Line == "" {
		return ""
	}
	if a.repo != nil { // the key may have been added to an older account
		if account := a.accountOfLine(k.Line); account != "" {
			return account
		}
	}
	return k.Account
}

// makeKey makes a key file and its .pub file in the key folder.
func (a *app) makeKey(name string, passphrase []byte) (publicKey, error) {
	dir, err := a.keyFolder()
	if err != nil {
		return publicKey{}, err
	}
	key, err := keys.New(nil)
	if err != nil {
		return publicKey{}, err
	}
	path := filepath.Join(dir, name)
	if err := keys.Save(path, key, name, passphrase); err != nil {
		return publicKey{}, err
	}
	line := strings.TrimSpace(keys.PublicLine(key, name))
	if err := atomicfile.Replace(path+".pub", []byte(line+"\n"), 0o644); err != nil {
		return publicKey{}, fmt.Errorf("writing the public key %s.pub: %w", path, err)
	}
	return publicKey{name, path, keys.Account(key), line}, nil
}

// accountOfLine returns the account for which a key signs in this ledger. line is the public line
// of the key. If line is not a key, the result is "".
func (a *app) accountOfLine(line string) objectstore.Account {
	pub, _, err := sign.ParsePublicKey(line)
	if err != nil {
		return ""
	}
	account, err := a.repo.Ledger().AccountFor(keys.Public(pub))
	if err != nil {
		return ""
	}
	return account
}
