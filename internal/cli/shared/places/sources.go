package places

import (
	"crypto"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// Source opens the source of a copy. It also returns the address to store: an absolute path, or the
// address of a server.
func Source(a *command.Context, given string, key crypto.Signer) (from repo.Source, address string, ledger objectstore.Hash, err error) {
	if IsInvitation(given) {
		return nil, "", ledger, fault.New(fault.InvalidArgument, "To accept it: aergo join LINK", "this is the link of an invitation, not the address of a ledger")
	}
	if a.Repo != nil { // an earlier release has written only the file of the remotes
		if err := client.TrackRemotes(a.Repo); err != nil {
			return nil, "", ledger, err
		}
	}

	given = strings.TrimPrefix(given, "file://")
	if IsBucketBundle(given) {
		from, err = OpenBundle(a, given)
		return from, given, ledger, err
	}
	if IsGitAddress(a, given) {
		from, err = GitRemote(a, given, key)
		return from, given, ledger, err
	}
	if at, is, err := OnHost(a, given); err != nil {
		return nil, "", ledger, err
	} else if is {
		given = at.Address().String()
	}
	if strings.Contains(given, "://") {
		at, err := sync.ParseAddress(given)
		return &sync.Client{Address: at, Key: key}, at.String(), at.Ledger, err
	}
	if address, err = filepath.Abs(a.AbsolutePath(given)); err != nil {
		return nil, "", ledger, fmt.Errorf("finding %s: %w", given, err)
	}
	if info, e := a.Disk.Stat(a.Path(given)); e == nil && !info.IsDir() { // a file of the command line
		var path string
		var done func()
		if path, done, err = a.Disk.Borrow(a.Path(given)); err == nil {
			defer done()
			from, err = openBundleFile(a, path)
		}
	} else if info, e := os.Stat(address); e == nil && !info.IsDir() { // a file that is stored as a remote
		from, err = openBundleFile(a, address)
	} else {
		from, err = folder(a, address, key)
	}
	return from, address, ledger, err
}

// OnHost completes the address of a ledger on a host that the user has joined. A folder or file of that name comes first.
func OnHost(a *command.Context, given string) (at HostPlace, is bool, err error) {
	if _, noFile := a.Disk.Stat(a.Path(given)); noFile == nil || a.Forwarded != nil {
		return at, false, nil
	}
	at, is, err = KnownHosts(a).Parse(given)
	if !strings.Contains(given, at.Ledger.String()) && (a.Repo != nil || a.Flags.IsSet("ledger")) { // these know the id better
		at.Ledger = objectstore.Hash{}
	}
	return at, is && at.Name != "", err
}

// Stranger adds to an access error the command with which the owner grants the role.
func Stranger(a *command.Context, key crypto.Signer, role dd.Role, err error) error {
	if !fault.Is(err, fault.PermissionDenied) {
		return err
	}
	if key == nil && keyring.Choices(a.Keyring) != "" {
		return fault.New(fault.PermissionDenied, "To read a private ledger, name one of your keys: "+keyring.Choices(a.Keyring), "%w", err)
	}
	if key == nil {
		return fault.New(fault.PermissionDenied, "To read a private ledger you need a key: aergo key new default. Then run this command again.\n"+
			"If you have joined this host on another computer, make a link for this one there instead: aergo device add", "%w", err)
	}
	if IsDeniedByHost(a, err) { // people join a host by invitation, see withBackupAdvice
		return err
	}
	next := "If the ledger exists, send this command to its owner, who can grant you access:\n" +
		"aergo grant " + string(role) + " --to " + string(keys.Account(key)) + "\n" +
		"To list you under a name, the owner also runs: aergo identity add NAME " + human.ShellWord(strings.TrimSpace(keys.PublicLine(key, "")))
	if a.Repo != nil {
		next += "\nIf the server now prints another address, as after a restore into another folder: aergo remote set-url origin ADDRESS"
	}
	return fault.New(fault.PermissionDenied, next, "%w", err)
}

// IsInvitation reports whether an address is the link of an invitation.
func IsInvitation(address string) bool {
	return strings.Contains(address, "://") && strings.Contains(address, hosting.JoinPath)
}

// IsDeniedByHost reports whether the error of a command in a clone says that its host has not found the ledger.
func IsDeniedByHost(a *command.Context, err error) bool {
	return fault.IsNoSuchLedger(err) && a.Repo != nil && Hosted(a)
}

// FromOrigin calls do with an origin that can be opened, and shows the progress.
func FromOrigin(a *command.Context, from repo.From, key crypto.Signer, do func(repo.From) error) error {
	bar := a.Progress("blocks", -1)
	defer bar.End()
	from.Progress = bar.Set
	path, done, err := StandIn(a, from.Path, key)
	if err != nil {
		return err
	}
	defer done()
	from.Path = path
	return do(from)
}

// ParseFrom parses PATH[:REV]. Both parts may contain colons, so PATH is the longest beginning that is a folder.
func ParseFrom(text string) repo.From {
	for end := len(text); end > 0; end = strings.LastIndexByte(text[:end], ':') {
		if info, err := os.Stat(text[:end]); err == nil && info.IsDir() {
			return repo.From{Path: text[:end], Revision: strings.TrimPrefix(text[end:], ":")}
		}
	}
	return repo.From{Path: text}
}
