package forward

import (
	"crypto"
	"encoding/json"
	"errors"
	"io"
	"slices"

	"github.com/peterh/liner"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/server/control"
)

// User is the daemon's side of a command: it reaches the streams, files, keys and terminal of the user through a [Client].
type User struct{ Link *control.Link }

// Streams returns the user's standard streams.
func (u User) Streams() (stdin io.Reader, stdout, stderr io.Writer) {
	return &remoteFile{u.Link, 0}, &remoteFile{u.Link, 1}, &remoteFile{u.Link, 2}
}

// Env returns a variable of the user's environment. Only those that commands read are sent.
func (u User) Env(name string) string { return u.Link.Environment[name] }

// Disk returns the files that the command line names.
func (u User) Disk() Disk { return Disk{u.Link} }

// Keys returns the user's keys. Private keys stay with the client, which signs on request.
func (u User) Keys() keyring.Keyring { return remoteKeys{u.Link} }

// LineEditor returns an editor for the user's terminal, or nil if that does not support editing.
func (u User) LineEditor() shell.LineEditor {
	if m, err := u.Link.Ask(control.Message{Do: "edit"}); err != nil || m.N == 0 {
		return nil
	}
	return remoteEditor{u.Link}
}

// EraseHistory lets the client run shell.EraseHistory, so that the daemon does not see the history.
func (u User) EraseHistory(values []string) (int, error) {
	data, err := json.Marshal(values)
	if err != nil {
		return 0, err
	}
	m, err := u.Link.Ask(control.Message{Do: "erasehistory", Data: data})
	return int(m.N), err
}

// remoteKeys is the keyring of the client. Like a local one, it leaves keys that cannot be read out of its lists.
type remoteKeys struct{ link *control.Link }

func (r remoteKeys) list(request, name string) (list []keyring.Key, err error) {
	err = Disk(r).ask(control.Message{Do: "keys", Name: request, Data: []byte(name)}, &list)
	return list, err
}

func (r remoteKeys) one(request, name string) (keyring.Key, error) {
	list, err := r.list(request, name)
	if err != nil || len(list) == 0 {
		return keyring.Key{}, err
	}
	return list[0], nil
}

func (r remoteKeys) List() []keyring.Key {
	list, _ := r.list("list", "")
	return list
}

func (r remoteKeys) Agent() []keyring.Key {
	list, _ := r.list("agent", "")
	return list
}

func (r remoteKeys) Own(name string) keyring.Key {
	k, _ := r.one("own", name)
	return k
}

func (r remoteKeys) Known(name string) keyring.Key {
	k, _ := r.one("known", name)
	return k
}

func (r remoteKeys) Find(name string) (keyring.Key, error) { return r.one("find", name) }

func (r remoteKeys) PublicLine(given string) (string, error) {
	k, err := r.one("line", given)
	return k.Line, err
}

func (r remoteKeys) SaveLogin(address string) error {
	_, err := r.list("savelogin", address)
	return err
}

func (r remoteKeys) WithLogin(address string) (string, error) {
	k, err := r.one("login", address)
	return k.Line, err
}

func (r remoteKeys) Open(name string) (crypto.Signer, error) {
	k, err := r.one("open", name)
	if err != nil {
		return nil, err
	}
	stored, _, err := sign.ParsePublicKey(k.Line)
	if err != nil {
		return nil, err
	}
	public, err := sign.PublicKey(stored)
	return &remoteSigner{r.link, name, public}, err
}

// remoteSigner signs with a key of the client. It implements sign.Deputy.
type remoteSigner struct {
	link   *control.Link
	name   string
	public crypto.PublicKey
}

func (s *remoteSigner) Public() crypto.PublicKey { return s.public }

// Sign implements crypto.Signer. The client signs only if it knows the purpose.
func (s *remoteSigner) Sign(io.Reader, []byte, crypto.SignerOpts) ([]byte, error) {
	return nil, errors.New("the key of a forwarded command cannot sign without a stated purpose")
}

func (s *remoteSigner) SignFor(p sign.Purpose, ledger, hash [32]byte) ([]byte, error) {
	m, err := s.link.Ask(control.Message{Do: "sign", Name: s.name, Data: slices.Concat(ledger[:], hash[:], []byte(p))})
	return m.Data, err
}

func (s *remoteSigner) SignText(namespace string, text []byte) ([]byte, error) {
	m, err := s.link.Ask(control.Message{Do: "signtext", Name: s.name, Data: slices.Concat([]byte(namespace), []byte{0}, text)})
	return m.Data, err
}

// remoteEditor edits lines on the terminal of the client.
type remoteEditor struct{ link *control.Link }

// aborted is the response to a prompt that the user has cancelled.
const aborted = 1

// Prompt sends all words for completion, so that the client can complete them alone.
func (e remoteEditor) Prompt(prompt string, w shell.Words) (string, error) {
	known, err := json.Marshal(w)
	if err != nil {
		return "", err
	}
	m, err := e.link.Ask(control.Message{Do: "prompt", Name: prompt, Data: known})
	if err == nil && m.N == aborted {
		err = liner.ErrPromptAborted
	}
	return string(m.Data), err
}

func (e remoteEditor) Remember(lines []string) {
	for _, l := range lines {
		_, _ = e.link.Ask(control.Message{Do: "remember", Data: []byte(l)}) // the history is optional
	}
}

// Close does nothing: the client restores its terminal when it ends.
func (e remoteEditor) Close() error { return nil }
