package cli

import (
	"crypto"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// source opens the source of a copy. It also returns the address to store: an absolute path, or the
// address of a server.
func (a *app) source(given string, key crypto.Signer) (from repo.Source, address string, ledger objectstore.Hash, err error) {
	if isInvitation(given) {
		return nil, "", ledger, fault.New(fault.InvalidArgument, "To accept it: aergo join LINK", "this is the link of an invitation, not the address of a ledger")
	}
	if a.repo != nil { // an earlier release has written only the file of the remotes
		if err := client.TrackRemotes(a.repo); err != nil {
			return nil, "", ledger, err
		}
	}

	given = strings.TrimPrefix(given, "file://")
	if isBucketBundle(given) {
		from, err = a.openBundle(given)
		return from, given, ledger, err
	}
	if a.isGitAddress(given) {
		from, err = a.gitRemote(given, key)
		return from, given, ledger, err
	}
	if at, is, err := a.onHost(given); err != nil {
		return nil, "", ledger, err
	} else if is {
		given = at.Address().String()
	}
	if strings.Contains(given, "://") {
		at, err := sync.ParseAddress(given)
		return &sync.Client{Address: at, Key: key}, at.String(), at.Ledger, err
	}
	if address, err = filepath.Abs(a.absolutePath(given)); err != nil {
		return nil, "", ledger, fmt.Errorf("finding %s: %w", given, err)
	}
	if info, e := a.disk.Stat(a.path(given)); e == nil && !info.IsDir() { // a file of the command line
		var path string
		var done func()
		if path, done, err = a.disk.Borrow(a.path(given)); err == nil {
			defer done()
			from, err = a.openBundleFile(path)
		}
	} else if info, e := os.Stat(address); e == nil && !info.IsDir() { // a file that is stored as a remote
		from, err = a.openBundleFile(address)
	} else {
		from, err = a.folder(address, key)
	}
	return from, address, ledger, err
}

// onHost completes the address of a ledger on a host that the user has joined. A folder or file of that name comes first.
func (a *app) onHost(given string) (at hostPlace, is bool, err error) {
	if _, noFile := a.disk.Stat(a.path(given)); noFile == nil || a.forwarded != nil {
		return at, false, nil
	}
	at, is, err = a.knownHosts().Parse(given)
	if !strings.Contains(given, at.Ledger.String()) && (a.repo != nil || a.cmd.IsSet("ledger")) { // these know the id better
		at.Ledger = objectstore.Hash{}
	}
	return at, is && at.Name != "", err
}

// stranger adds to an access error the command with which the owner grants the role.
func (a *app) stranger(key crypto.Signer, role dd.Role, err error) error {
	if !fault.Is(err, fault.PermissionDenied) {
		return err
	}
	if key == nil && keyring.Choices(a.keyring) != "" {
		return fault.New(fault.PermissionDenied, "To read a private ledger, name one of your keys: "+keyring.Choices(a.keyring), "%w", err)
	}
	if key == nil {
		return fault.New(fault.PermissionDenied, "To read a private ledger you need a key: aergo key new default. Then run this command again.\n"+
			"If you have joined this host on another computer, make a link for this one there instead: aergo device add", "%w", err)
	}
	if a.isDeniedByHost(err) { // people join a host by invitation, see withBackupAdvice
		return err
	}
	next := "If the ledger exists, send this command to its owner, who can grant you access:\n" +
		"aergo grant " + string(role) + " --to " + string(keys.Account(key)) + "\n" +
		"To list you under a name, the owner also runs: aergo identity add NAME " + human.ShellWord(strings.TrimSpace(keys.PublicLine(key, "")))
	if a.repo != nil {
		next += "\nIf the server now prints another address, as after a restore into another folder: aergo remote set-url origin ADDRESS"
	}
	return fault.New(fault.PermissionDenied, next, "%w", err)
}
