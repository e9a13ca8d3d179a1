package tracking

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
)

// Origin is the name of the remote from which a clone was made.
const Origin = "origin"

// Remote is another replica of the ledger. The file .aergo/remotes has one on each line: the name, a
// space, the address. A star and a space before the name say that the replica is followed.
type Remote struct {
	Name     string `json:"name"`
	Address  string `json:"address"`
	Followed bool   `json:"followed,omitempty"` // aergo follow keeps the two replicas in sync
}

// login matches the user and the password of an HTTP address. Either can be a token.
var login = lazyregexp.New(`(https?://)[^/\s]*@`)

// WithoutLogin removes the logins from the HTTP addresses in a text.
func WithoutLogin(text string) string { return login().ReplaceAllString(text, "$1") }

// SourceOf identifies a source by its address, without its login and without the key that may follow.
func SourceOf(address string) string {
	address, _, _ = strings.Cut(WithoutLogin(address), "#")
	return strings.TrimSuffix(address, "/")
}

// ReadFile returns the remotes of the repository in dir.
func ReadFile(dir string) (list []Remote, err error) {
	data, err := atomicfile.Read(metadir.Path(dir, "remotes"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for line := range strings.Lines(string(data)) {
		line, followed := strings.CutPrefix(strings.TrimSpace(line), "* ")
		if name, address, ok := strings.Cut(line, " "); ok {
			list = append(list, Remote{Name: name, Address: address, Followed: followed})
		}
	}
	return list, err
}

// WriteFile replaces the remotes of the repository in dir.
func WriteFile(dir string, list []Remote) error {
	text := ""
	for _, r := range list {
		if r.Followed {
			text += "* "
		}
		text += r.Name + " " + r.Address + "\n"
	}
	if err := atomicfile.Replace(metadir.Path(dir, "remotes"), []byte(text), 0o644); err != nil {
		return fmt.Errorf("recording the state of the replicas: %w", err)
	}
	return nil
}
