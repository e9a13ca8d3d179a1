package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Remote is another replica of the ledger. The file .aergo/remotes has one on each line: the name, a
// space, the address. A star and a space before the name say that the replica is followed.
type Remote struct {
	Name     string `json:"name"`
	Address  string `json:"address"`
	Followed bool   `json:"followed,omitempty"` // aergo follow keeps the two replicas in sync

	machine objectstore.Account // not in the file: the account of its server, if that is known
	member  bool                // not in the file: one of the user's other machines, which perhaps lacks the ledger
	chosen  bool                // not in the file: the user has chosen to follow it, so it is no peer from the directory
}

// ReadRemotes returns the remotes of the repository in dir.
func ReadRemotes(dir string) (list []Remote, err error) {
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

// WriteRemotes replaces the remotes of the repository in dir.
func WriteRemotes(dir string, list []Remote) error {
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
