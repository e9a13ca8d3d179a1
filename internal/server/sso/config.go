package sso

import (
	"cmp"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Config is the file .aergo/login.toml. The identity provider is an OpenID Connect issuer or an LDAP server.
type Config struct {
	Issuer string `toml:"issuer"` // URL
	Client string `toml:"client"` // as the issuer knows this server

	LDAP   string `toml:"ldap"`   // URL
	Reader string `toml:"reader"` // DN of an account that reads people and groups
	People string `toml:"people"` // DN above all people
	Groups string `toml:"groups"` // DN directly above the groups

	Secret string            `toml:"secret"` // file with the secret of the client, or the password of the reader
	Rights map[string]string `toml:"rights"` // roles by group, such as sales = "writer on eu/*, reader on main"
}

// configAdvice is the advice for an invalid configuration.
const configAdvice = "docs/how-to/share-rights.md has an example."

func configError(what string, args ...any) error {
	return fault.New(fault.InvalidValue, configAdvice, ".aergo/login.toml is not valid: "+what, args...)
}

// backend returns the backend of a configuration. back is the redirect URL for browsers.
func (c Config) backend(back string) (backend, error) {
	secret := ""
	if c.Secret != "" {
		text, err := os.ReadFile(c.Secret)
		if err != nil {
			return nil, configError("the secret cannot be read: %w", err)
		}
		secret = strings.TrimRight(string(text), "\r\n")
	}
	at, err := url.Parse(cmp.Or(c.Issuer, c.LDAP))
	if err != nil {
		return nil, configError("%w", err)
	}
	switch {
	case (c.Issuer == "") == (c.LDAP == ""):
		return nil, configError("it needs either issuer or ldap")
	case c.Issuer != "" && at.Scheme != "https" && !(at.Scheme == "http" && isLoopback(at)):
		return nil, configError("issuer has to begin with https://")
	case c.Issuer != "" && c.Client == "":
		return nil, configError("client is missing")
	case c.Issuer != "":
		return newOIDCBackend(c, secret, back), nil
	case at.Scheme != "ldaps" && at.Scheme != "ldap":
		return nil, configError("ldap has to begin with ldaps:// or ldap://")
	case c.Reader == "" || c.People == "" || c.Groups == "" || secret == "":
		return nil, configError("ldap needs reader, secret, people and groups")
	}
	return &ldapBackend{Config: c, url: at, secret: secret}, nil
}

// isLoopback tells whether a URL points to this machine, so that nobody on the network can read the traffic.
func isLoopback(u *url.URL) bool {
	ip := net.ParseIP(u.Hostname())
	return u.Hostname() == "localhost" || ip != nil && ip.IsLoopback()
}

// roles are the grants for the members of a group, with the account left empty.
type roles []dd.Grant

// groupRoles reads the table of the configuration.
func (c Config) groupRoles() (map[string]roles, error) {
	table := map[string]roles{}
	for group, text := range c.Rights {
		for one := range strings.SplitSeq(text, ",") {
			role, pattern, _ := strings.Cut(strings.TrimSpace(one), " on ")
			g := dd.Grant{Role: dd.Role(role), Pattern: strings.TrimSpace(pattern)}
			if g.Role != dd.Reader && g.Role != dd.Writer || dd.CheckPattern(g.Pattern) != nil {
				return nil, configError(`%s = %q. A group can be "reader on PATTERN" or "writer on PATTERN"`, group, text)
			}
			table[group] = append(table[group], g)
		}
	}
	return table, nil
}

// rolesOf returns the roles of somebody in several groups, each once.
func (d *Provider) rolesOf(groups []string) (all roles) {
	for _, group := range groups {
		for _, g := range d.groupRoles[group] {
			if !slices.Contains(all, g) {
				all = append(all, g)
			}
		}
	}
	return all
}
