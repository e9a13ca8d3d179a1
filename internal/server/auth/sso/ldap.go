package sso

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// ldapBackend is the backend for an LDAP server, such as OpenLDAP or Active Directory.
type ldapBackend struct {
	Config
	url    *url.URL
	secret string
	top    string // DN below which nested groups are searched
}

// nameAttributes are the attributes by which a user can log in.
var nameAttributes = []string{"uid", "sAMAccountName", "userPrincipalName", "mail"}

// stateAttributes are the attributes that isDisabled reads.
var stateAttributes = []string{"userAccountControl", "accountExpires", "pwdAccountLockedTime", "nsAccountLock", "shadowExpire"}

// stableIDAttributes are the attributes with a user's immutable id. OpenLDAP has the first one, Active Directory only the second.
var stableIDAttributes = []string{"entryUUID", "objectGUID"}

func (d *ldapBackend) begin(context.Context, []byte, bool) (Step, error) {
	return Step{Password: true}, nil
}

func (d *ldapBackend) end(ctx context.Context, _ []byte, a Response) (p userRecord, err error) {
	no := refused("Try again.", "the identity provider does not accept this user name and password")
	if a.User == "" || a.Password == "" { // many servers accept an empty password as an anonymous login
		return p, no
	}
	c, err := d.connect(ctx)
	if err != nil {
		return p, err
	}
	defer c.Close()
	is, err := d.findByName(c, a.User)
	if err != nil || is == nil {
		return p, errors.Join(err, no)
	}
	err = c.Bind(is.DN, a.Password)
	if ldap.IsErrorWithCode(err, ldap.LDAPResultInvalidCredentials) || err == nil && isDisabled(is) {
		return p, no
	}
	if err == nil {
		err = c.Bind(d.Reader, d.secret)
	}
	if err != nil {
		return p, d.wrapError(err)
	}
	return d.read(c, is)
}

// findByName returns the entry of a user, or nil. Mail addresses come last, because users can often change their own.
func (d *ldapBackend) findByName(c *ldap.Conn, name string) (*ldap.Entry, error) {
	for _, filter := range []string{"(|(uid=%s)(sAMAccountName=%[1]s))", "(userPrincipalName=%s)", "(mail=%s)"} {
		if is, err := d.findUser(c, fmt.Sprintf(filter, ldap.EscapeFilter(name))); is != nil || err != nil {
			return is, err
		}
	}
	return nil, nil
}

func (d *ldapBackend) refresh(ctx context.Context, p *userRecord) error {
	if p.Issuer != d.People {
		return errGone
	}
	c, err := d.connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	is, err := d.findUser(c, p.Subject)
	if err != nil {
		return err
	}
	if is == nil {
		return cmp.Or(d.seesUsers(c), errGone)
	}
	if isDisabled(is) {
		return errGone
	}
	now, err := d.read(c, is)
	p.groups = now.groups
	return err
}

// seesUsers fails if the reader account finds no user at all. LDAP reports an unreadable entry as missing, so the operator has to
// learn that the reader may have lost its rights.
func (d *ldapBackend) seesUsers(c *ldap.Conn) error {
	found, err := c.Search(ldap.NewSearchRequest(d.People, ldap.ScopeWholeSubtree, ldap.NeverDerefAliases, 1, 0, false, "(|(uid=*)(sAMAccountName=*)(mail=*))", []string{"1.1"}, nil))
	if ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded) || err == nil && len(found.Entries) > 0 {
		return nil
	}
	return refusal{cmp.Or(err, fmt.Errorf("%s finds no user below %s", d.Reader, d.People))}
}

// connect returns a connection that is bound as the reader. Only connections to this machine may be unencrypted.
func (d *ldapBackend) connect(ctx context.Context) (*ldap.Conn, error) {
	dialer := &net.Dialer{Timeout: checkTimeout}
	if until, ok := ctx.Deadline(); ok {
		dialer.Deadline = until
	}
	safe := &tls.Config{ServerName: d.url.Hostname(), MinVersion: tls.VersionTLS12}
	c, err := ldap.DialURL(d.url.String(), ldap.DialWithDialer(dialer), ldap.DialWithTLSConfig(safe))
	if err != nil {
		return nil, d.wrapError(err)
	}
	c.SetTimeout(checkTimeout)
	if d.url.Scheme == "ldap" && !isLoopback(d.url) {
		err = c.StartTLS(safe)
	}
	if err == nil {
		err = c.Bind(d.Reader, d.secret)
	}
	if err != nil {
		_ = c.Close()
		return nil, d.wrapError(err)
	}
	return c, nil
}

func (d *ldapBackend) wrapError(err error) error {
	if ldap.IsErrorAnyOf(err, ldap.LDAPResultInvalidCredentials, ldap.LDAPResultInsufficientAccessRights, ldap.LDAPResultNoSuchObject) {
		err = refusal{err}
	}
	return fault.New(fault.Unreachable, "Try again later. The person who runs the server finds the reason in its log.", "the request to the LDAP server failed: %w", err)
}

// findUser returns the only entry of a user that a filter finds, or nil.
func (d *ldapBackend) findUser(c *ldap.Conn, filter string) (*ldap.Entry, error) {
	found, err := c.Search(ldap.NewSearchRequest(d.People, ldap.ScopeWholeSubtree, ldap.NeverDerefAliases, 2, 0, false, filter,
		slices.Concat(nameAttributes, stateAttributes, stableIDAttributes), nil))
	if err != nil {
		return nil, d.wrapError(err)
	}
	if len(found.Entries) > 1 {
		return nil, d.wrapError(fmt.Errorf("it has two people with %s", filter))
	}
	if len(found.Entries) == 0 {
		return nil, nil
	}
	return found.Entries[0], nil
}

// isDisabled tells whether an account is disabled, or has expired.
func isDisabled(e *ldap.Entry) bool {
	flags, _ := strconv.Atoi(e.GetEqualFoldAttributeValue("userAccountControl")) // Active Directory
	const disabled = 2
	end, _ := strconv.ParseInt(e.GetEqualFoldAttributeValue("accountExpires"), 10, 64) // in steps of 100 ns since 1601; 0: never
	const since1601 = 11_644_473_600
	day, _ := strconv.ParseInt(e.GetEqualFoldAttributeValue("shadowExpire"), 10, 64) // days since 1970; absent or -1: never
	return flags&disabled != 0 || end > 0 && end/10_000_000-since1601 < time.Now().Unix() ||
		day > 0 && day <= time.Now().Unix()/(24*60*60) ||
		e.GetEqualFoldAttributeValue("pwdAccountLockedTime") == "000001010000Z" || // OpenLDAP: until an admin unlocks it
		strings.EqualFold(e.GetEqualFoldAttributeValue("nsAccountLock"), "true") // 389 Directory Server
}

// read returns the identity and the groups of a user.
func (d *ldapBackend) read(c *ldap.Conn, e *ldap.Entry) (p userRecord, err error) {
	p.Issuer = d.People
	for _, name := range nameAttributes {
		p.name = cmp.Or(p.name, e.GetEqualFoldAttributeValue(name))
	}
	for _, name := range stableIDAttributes {
		if id := e.GetEqualFoldRawAttributeValue(name); len(id) > 0 && p.Subject == "" {
			p.Subject = fmt.Sprintf("(%s=%s)", name, ldap.EscapeFilter(string(id))) // the filter that finds this user
		}
	}
	if p.Subject == "" || p.name == "" {
		return p, d.wrapError(refusal{fmt.Errorf("%s may not read entryUUID or objectGUID of %s", d.Reader, e.DN)})
	}
	if p.groups, err = d.groupsOf(c, e); err != nil {
		return p, d.wrapError(err)
	}
	return p, nil
}
