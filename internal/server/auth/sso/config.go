package sso

import (
	"cmp"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"
	"unicode"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

// Config is the file .aergo/login.toml. The identity provider is an OpenID Connect issuer or an LDAP server.
type Config struct {
	Issuer string `toml:"issuer"` // URL
	Client string `toml:"client"` // as the issuer knows this server

	NameClaim   string   `toml:"name_claim"`   // empty: the first of nameClaims that the issuer sends
	GroupsClaim string   `toml:"groups_claim"` // empty: groups
	Scopes      []string `toml:"scopes"`       // requested in addition to the standard ones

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
	case c.NameClaim != "" || c.GroupsClaim != "" || c.Scopes != nil:
		return nil, configError("name_claim, groups_claim and scopes need issuer")
	case c.Reader == "" || c.People == "" || c.Groups == "" || secret == "":
		return nil, configError("ldap needs reader, secret, people and groups")
	}
	top, err := commonAncestor(c.People, c.Groups)
	if err != nil {
		return nil, configError("people and groups have to be DNs: %w", err)
	}
	return &ldapBackend{Config: c, url: at, secret: secret, top: cmp.Or(top, c.Groups)}, nil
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
			key := c.groupKey(group)
			table[key] = append(table[key], g)
		}
	}
	return table, nil
}

var guid = lazyregexp.New(`^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$`)

// groupKey returns the form in which names of groups are compared. Case means nothing in LDAP and in the GUIDs of Entra ID. At
// another issuer, Sales and sales can be two groups.
func (c Config) groupKey(group string) string {
	if c.LDAP == "" && !guid().MatchString(group) {
		return group
	}
	return strings.Map(func(r rune) rune {
		if lower := unicode.ToLower(r); unicode.ToUpper(lower) == r { // İ is not the capital of i
			return lower
		}
		return r
	}, group)
}

// rolesOf returns the roles of somebody in several groups, each once.
func (d *Provider) rolesOf(groups []string) (all roles) {
	for _, group := range groups {
		for _, g := range d.groupRoles[d.groupKey(group)] {
			if !slices.Contains(all, g) {
				all = append(all, g)
			}
		}
	}
	return all
}
