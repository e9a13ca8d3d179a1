package remote

import (
	"crypto/ed25519"
	"errors"
	"net/url"
	"path"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitstore"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/sync"
)

// isGitRemoteFolder reports whether a source is a bare repository on this machine that is no mirror. The clone of a mirror keeps the
// ending .git in its name.
func isGitRemoteFolder(a *command.Context, given string) bool {
	dir := a.Path(given)
	if !strings.HasSuffix(filepath.Base(dir), ".git") || !gitstore.IsRepository(dir) {
		return false
	}
	_, isMirror := gitbridge.MainBlock(dir)
	return !isMirror
}

// typedAddress returns a source from the command line, with the mark of Git if it is the HTTP address of a Git repository.
func typedAddress(a *command.Context, given string) (string, error) {
	at, err := url.Parse(given)
	if err != nil || at.Scheme != "http" && at.Scheme != "https" || strings.Contains(given, "#") {
		return given, nil // what is wrong with it is reported later
	}
	asGit := gitstore.Canonical(given)
	if a.Repo != nil {
		remotes, err := a.ReadRemotes()
		if err != nil {
			return "", err
		}
		for _, known := range remotes {
			if source := tracking.SourceOf(known.Address); source == tracking.SourceOf(given) {
				return given, nil
			} else if source == tracking.SourceOf(asGit) && at.User != nil {
				return asGit, nil
			} else if source == tracking.SourceOf(asGit) {
				return known.Address, nil
			}
		}
	}
	hasGitSuffix := strings.HasSuffix(strings.TrimRight(at.Path, "/"), ".git")
	if _, isOnHost, _ := places.OnHost(a, given); isOnHost && !hasGitSuffix { // source reports the error
		return given, nil
	}

	at.User = nil
	isLedger, isOther, err := probe(a, at.String())
	if err != nil || isLedger {
		return given, err
	}
	if hasGitSuffix || isOther && answersAsGit(a, asGit) {
		return asGit, nil
	}
	return given, nil
}

// probe asks who answers at an address. It signs in with a new key, because the user's key may need a passphrase or a touch.
func probe(a *command.Context, address string) (isLedger, isOther bool, err error) {
	at, invalid := sync.ParseAddress(address)
	if invalid != nil {
		return false, false, nil
	}
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return false, false, err
	}
	client := &sync.Client{Address: at, Key: key}
	defer client.Close()

	state := lookAt(a.Ctx, client)
	_, isRefused := errors.AsType[*sync.Refused](state.Problem)
	isLedger = state.Connected || isRefused
	return isLedger, !isLedger && !fault.Is(state.Problem, fault.Unreachable), a.Ctx.Err()
}

// answersAsGit reports whether the user can list the refs of a Git repository at an address.
func answersAsGit(a *command.Context, address string) bool {
	repository, err := gitstore.Open(address, places.GitOptions(a, ""))
	if err != nil {
		return false
	}
	defer repository.Close()
	_, err = repository.Refs(a.Ctx)
	return err == nil
}

// gitFolderName returns the name that Git gives to the clone of a repository at a host.
func gitFolderName(address string) string {
	name := path.Base(strings.TrimSuffix(strings.TrimRight(address, "/"), ".git"))
	return name[strings.LastIndex(name, ":")+1:]
}
