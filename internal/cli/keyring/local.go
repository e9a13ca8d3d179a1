package keyring

import (
	"crypto"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

const (
	// Default is the name of the key that signs if nothing names another one.
	Default = "default"
	// maxKeyName is the longest name of a key, which is also the name of a file.
	maxKeyName = 64
)

var keyName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._@-]*$`)

// Key is a key of the key folder as its .pub file shows it.
type Key struct {
	Name    string
	Path    string // of the private key
	Account objectstore.Account
	Line    string
}

// Local is the keyring of this process: the key folder, other key files, and ssh-agent.
type Local struct {
	Env  func(name string) string  // reads a variable of the environment
	Path func(given string) string // resolves a path of the command line
	// Passphrase returns a function that gets a passphrase from the user, or nil if nobody can be asked.
	Passphrase func(prompt string) func() ([]byte, error)
}

// Folder is where keys are kept.
func (f *Local) Folder() (string, error) {
	if dir := f.Env("AERGO_KEYS"); dir != "" {
		return dir, nil
	}
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", fault.New(fault.NoSuchKey, "Set AERGO_KEYS to a folder.", "no folder for keys can be found: %w", err)
	}
	return filepath.Join(dir, "aergo-git", "keys"), nil
}

// CheckName fails if a name cannot be that of a key file.
func CheckName(name string) error {
	if len(name) > maxKeyName || !keyName.MatchString(name) || strings.HasSuffix(name, ".pub") {
		return fault.New(fault.InvalidArgument, "Use letters, digits, '.', '_', '-' and '@', for example: aergo key new alice", "%q cannot be the name of a key", name)
	}
	return nil
}

// File returns the file of a key that is given by name or path.
func (f *Local) File(k string) (string, error) {
	if strings.ContainsAny(k, `/\`) {
		return f.Path(k), nil
	}
	dir, err := f.Folder()
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, k)
	if _, err := os.Stat(path); err != nil {
		if _, err := os.Stat(f.Path(k)); err == nil {
			return f.Path(k), nil // a file in this folder, written without ./
		}
	}
	return path, nil
}

// Open returns the signer of a key. It may ask for a passphrase.
func (f *Local) Open(k string) (crypto.Signer, error) {
	if key, ok, err := f.fromAgent(k); ok {
		return key, err
	}
	path, err := f.File(k)
	if err != nil {
		return nil, err
	}
	if dir, noFolder := f.Folder(); noFolder == nil {
		if err := f.ignoreInGit(dir); err != nil {
			return nil, fault.MarkOS(err)
		}
	}
	if token, isToken := readToken(path); isToken {
		return token, nil
	}
	if pub, err := ReadPublic(path); err == nil && strings.HasPrefix(strings.TrimPrefix(pub.Line, "verify-required "), "sk-ssh-") {
		return keys.Agent(f.agentSocket(), pub.Line) // a hardware key
	}
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil, fault.New(fault.NoSuchKey, f.missingKeyAdvice(k, path), "there is no key %s (no file %s)", k, path)
	}
	if private, ok := strings.CutSuffix(path, ".pub"); ok {
		if _, err := ReadPublic(private); err == nil {
			next := "If ssh-agent has the private key, aergo key list shows its name: --key agent:COMMENT"
			if _, err := os.Stat(private); err == nil {
				next = "Name the private key: --key " + human.ShellWord(strings.TrimSuffix(k, ".pub"))
			}
			return nil, fault.New(fault.InvalidValue, next, "%s is a public key, which cannot sign", k)
		}
	}
	key, err := keys.Load(path, nil)
	if !fault.Is(err, fault.PermissionDenied) {
		return key, err
	}
	// The key is encrypted, but ssh-agent may have it (ssh-add).
	if pub, e := ReadPublic(path); e == nil && f.agentSocket() != "" {
		if key, e := keys.Agent(f.agentSocket(), pub.Line); e == nil {
			return key, nil
		}
	}
	phrase := f.Passphrase("Passphrase of key " + k + ": ")
	key, err = keys.Load(path, phrase)
	if denied := fault.Of(err); denied != nil && denied.ID == fault.PermissionDenied && phrase == nil {
		denied.Next = "Run the command on a terminal, add --passphrase-file FILE, or load the key into ssh-agent: ssh-add " + human.ShellWord(path)
	}
	return key, err
}

// missingKeyAdvice says what to do if the file of the private key k does not exist.
func (f *Local) missingKeyAdvice(k, path string) string {
	if _, err := ReadPublic(path); err == nil {
		return "Only the public key exists. Restore the file from a backup. If ssh-agent has the key, aergo key list shows its name: --key agent:COMMENT"
	}
	names := slicesx.Map(f.List(), func(p Key) string { return p.Name })
	hint := "aergo key list · aergo key new " + filepath.Base(k)
	if best := suggest.Closest(k, names); best != "" {
		return "Did you mean --key " + best + "?  " + hint
	}
	if k == Default && len(names) > 0 {
		return "Name one of your keys: " + Choices(f)
	}
	return hint
}

// List lists the key folder by name; unreadable files are left out.
func (f *Local) List() []Key {
	dir, err := f.Folder()
	if err != nil {
		return nil
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*.pub"))
	var list []Key
	for _, file := range files {
		if k, err := ReadPublic(strings.TrimSuffix(file, ".pub")); err == nil {
			list = append(list, k)
		}
	}
	return list
}

// ReadPublic reads the .pub file beside a private key, or the public part of a token.
func ReadPublic(path string) (Key, error) {
	if token, isToken := readToken(path); isToken {
		return token.key(path), nil
	}
	b, err := os.ReadFile(path + ".pub")
	if err != nil {
		return Key{}, err
	}
	line := strings.TrimSpace(string(b))
	_, account, err := keys.Descriptor(line)
	if err != nil {
		return Key{}, err
	}
	return Key{filepath.Base(path), path, account, line}, nil
}

// Own reads the public part of a key that is given by name or path; it is empty if there is no
// .pub file.
func (f *Local) Own(name string) Key {
	path, err := f.File(name)
	if err != nil {
		return Key{}
	}
	k, _ := ReadPublic(path)
	return k
}

// Known returns the public part of a key, or nothing if the key must be unlocked first.
func (f *Local) Known(name string) Key {
	if strings.HasPrefix(name, AgentPrefix) || f.agentKeyOf(name) != nil {
		k, _ := f.Find(name)
		return k
	}
	if k := f.Own(name); k.Line != "" {
		return k
	}
	path, err := f.File(name)
	if err != nil {
		return Key{}
	}
	key, err := keys.Load(path, nil)
	if err != nil {
		return Key{}
	}
	return Key{name, path, keys.Account(key), keys.PublicLine(key, "")}
}

// Create makes a key file and its .pub file in the key folder.
func (f *Local) Create(name string, passphrase []byte) (Key, error) {
	path, err := f.newFile(name)
	if err != nil {
		return Key{}, err
	}
	key, err := keys.New(nil)
	if err != nil {
		return Key{}, err
	}
	if err := keys.Save(path, key, name, passphrase); err != nil {
		return Key{}, err
	}
	line := strings.TrimSpace(keys.PublicLine(key, name))
	if err := atomicfile.Replace(path+".pub", []byte(line+"\n"), 0o644); err != nil {
		return Key{}, fmt.Errorf("writing the public key %s.pub: %w", path, err)
	}
	return Key{name, path, keys.Account(key), line}, nil
}

// Find reads a key's public part, from its .pub file or from itself.
func (f *Local) Find(name string) (Key, error) {
	if key, ok, err := f.fromAgent(name); ok {
		if err != nil {
			return Key{}, err
		}
		return Key{name, "", keys.Account(key), keys.PublicLine(key, "")}, nil
	}
	path, err := f.File(name)
	if err != nil {
		return Key{}, err
	}
	if k, err := ReadPublic(path); err == nil {
		return k, nil
	}
	names := slicesx.Map(f.List(), func(p Key) string { return p.Name })
	if _, err := os.Stat(path); err != nil {
		return Key{}, fault.New(fault.NoSuchKey, suggest.JoinHints(suggest.DidYouMean(name, names), "aergo key list"), "there is no key %s", name)
	}
	key, err := keys.Load(path, f.Passphrase("Passphrase of key "+name+": "))
	if err != nil {
		return Key{}, err
	}
	return Key{name, path, keys.Account(key), keys.PublicLine(key, name)}, nil
}

// PublicLine returns the public line of a key. given is that line itself, the name or file of a
// key, or the account of a key in the key folder.
func (f *Local) PublicLine(given string) (string, error) {
	if strings.HasPrefix(given, "ssh-") || strings.HasPrefix(given, "sk-ssh-") || strings.HasPrefix(given, "verify-required ") {
		return given, nil
	}
	if _, _, err := sign.ParseAccount(given); err == nil {
		for _, k := range f.List() {
			if string(k.Account) == given {
				return k.Line, nil
			}
		}
		return "", fault.New(fault.NoSuchKey, "The directory is the ledger's list of identities. Ask the account's owner for the public key, which is printed by aergo key show NAME --public. Then: aergo identity add NAME 'ssh-ed25519 AAAA…'",
			"the directory needs the public key of account %s, which is not in your key folder", given)
	}
	if strings.HasPrefix(given, AgentPrefix) {
		k, err := f.Find(given)
		return k.Line, err
	}
	path, err := f.pathWithoutPub(given)
	if err != nil {
		return "", err
	}
	k, err := ReadPublic(path)
	switch {
	case err == nil:
	case !strings.HasSuffix(given, ".pub"):
		k, err = f.Find(given)
	case errors.Is(err, fs.ErrNotExist):
		err = fault.New(fault.FileAccess, "aergo key show NAME --public > "+human.ShellWord(given)+" writes the file, on the machine that has the key.", "there is no file %s", given)
	default:
		err = fault.New(fault.InvalidValue, "A public key is one line, as aergo key show NAME --public prints it and ssh-keygen writes it.", "%s is not a public key: %w", given, err)
	}
	return k.Line, err
}

// pathWithoutPub returns the path of a key that is given by its name, its file or its .pub file.
func (f *Local) pathWithoutPub(given string) (string, error) {
	name, isPublicFile := strings.CutSuffix(given, ".pub")
	path, err := f.File(name)
	if err != nil || !isPublicFile {
		return path, err
	}
	if _, err := os.Stat(path + ".pub"); err != nil {
		return f.Path(name), nil
	}
	return path, nil
}

// Choices lists the flags that name the user's keys. It returns "" if the user has no key.
func Choices(r Keyring) string {
	return strings.Join(slicesx.Map(r.List(), func(p Key) string { return "--key " + p.Name }), ", ")
}
