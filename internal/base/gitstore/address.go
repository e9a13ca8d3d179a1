package gitstore

import (
	"net/url"
	"path/filepath"
	"strings"
	"unicode"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
)

// Prefix marks an address as that of a Git repository, as in git+https://HOST/PATH.
const Prefix = "git+"

// scpLike matches [USER@]HOST:PATH. A single letter before the colon is a drive of Windows, and a second colon names a helper program.
var scpLike = lazyregexp.New(`^(\w[\w.+~-]*@)?(\w[\w.-]+|\[[0-9a-fA-F:.]+\]):([^:-].*)$`)

// hostAndPort matches the address of a server without its scheme.
var hostAndPort = lazyregexp.New(`^[^@/]*:\d+(/|$)`)

// IsAddress reports whether a text can only mean a Git repository at a host. A plain HTTP address may also be that of a ledger's server.
func IsAddress(text string) bool {
	if scheme, _, isURL := strings.Cut(text, "://"); isURL {
		return scheme == "ssh" || scheme == "git" || strings.HasPrefix(scheme, Prefix)
	}
	parts := scpLike().FindStringSubmatch(text)
	if parts == nil || hostAndPort().MatchString(text) {
		return false
	}
	return parts[1] != "" || strings.HasSuffix(strings.TrimRight(text, "/"), ".git")
}

// Canonical returns the form of a Git address that IsAddress recognizes, if it has one.
func Canonical(address string) string {
	if strings.HasPrefix(address, "http://") || strings.HasPrefix(address, "https://") {
		return Prefix + address
	}
	return address
}

// locationOf returns an address as Git reads it. It refuses what Git or SSH could take for an option or a program.
func locationOf(address string) (string, error) {
	if strings.ContainsFunc(address, unicode.IsControl) {
		return "", badAddress(address)
	}
	if filepath.IsAbs(address) {
		return address, nil
	}
	if !strings.Contains(address, "://") {
		if !scpLike().MatchString(address) {
			return "", badAddress(address)
		}
		return address, nil
	}

	location := strings.TrimPrefix(address, Prefix)
	at, err := url.Parse(location)
	if err != nil {
		return "", badAddress(address)
	}
	isKnown := at.Scheme == "http" || at.Scheme == "https" || at.Scheme == "ssh" || at.Scheme == "git"
	isOption := strings.HasPrefix(at.Host, "-") || at.Scheme == "ssh" && strings.HasPrefix(at.User.Username(), "-")
	if !isKnown || isOption || at.Host == "" {
		return "", badAddress(address)
	}
	return location, nil
}

func badAddress(address string) error {
	return fault.New(fault.InvalidValue, "Write https://HOST/PATH.git, git@HOST:PATH, ssh://HOST/PATH, or the name of a folder.",
		"%q is not the address of a Git repository", tracking.WithoutLogin(address))
}
