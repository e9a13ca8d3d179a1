package remote

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// knownNames is a file beside the keys. It has a line "NAME LEDGERID" for each name that was cloned; the last line of a name counts.
const knownNames = ".names"

// isName tells whether the source of a clone is DOMAIN/NAME. A folder or file of that name comes first.
func isName(a *command.Context, given string) bool {
	_, err := a.Disk.Stat(a.Path(given))
	_, joined, _ := places.OnHost(a, given) // source reports the error
	return !joined && sync.IsName(given) && errors.Is(err, fs.ErrNotExist)
}

// named returns the address of the ledger DOMAIN/NAME, and a function that remembers its id. It fails if the name had another id
// before, unless accepted is the new one.
func named(a *command.Context, name string, accepted objectstore.Hash) (at sync.Address, remember func() error, err error) {
	domain, rest, _ := strings.Cut(name, "/")
	name = strings.ToLower(domain) + "/" + rest
	if at, err = sync.Resolve(a.Ctx, name); err != nil {
		return at, nil, err
	}
	dir, err := a.KeyFiles().Folder()
	if err != nil {
		return at, nil, err
	}
	file := filepath.Join(dir, knownNames)
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return at, nil, fault.New(fault.FileAccess, "", "the ids of the ledgers that you have cloned cannot be read: %w", err)
	}
	was := ""
	for line := range strings.Lines(string(text)) {
		if id, ok := strings.CutPrefix(strings.TrimSpace(line), name+" "); ok {
			was = id
		}
	}
	now := at.Ledger.String()
	if was != "" && was != now && accepted != at.Ledger {
		return at, nil, fault.New(fault.LedgerNameChanged, "Contact the owner of the domain through another channel, for example by telephone. If the owner confirms the new id: aergo clone "+name+" --ledger ID",
			"%s NOW SERVES A DIFFERENT LEDGER. Somebody may have taken over the domain, or replaced the history. Nothing was cloned.\n  before  %s\n  now     %s", name, was, now)
	}
	return at, func() error {
		if was == now {
			return nil
		}
		return appendLine(file, name+" "+now)
	}, nil
}

func appendLine(file, line string) error {
	err := os.MkdirAll(filepath.Dir(file), 0o700)
	var f *os.File
	if err == nil {
		f, err = os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	}
	if err == nil {
		_, err = f.WriteString(line + "\n")
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return fault.New(fault.FileAccess, "", "%s cannot be written: %w", file, err)
	}
	return nil
}
