package sso

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

const (
	// maxGroups is how many groups a user can be in, directly or through other groups.
	maxGroups = 10_000
	// filtersPerSearch and pageSize keep requests and responses below the default limits of servers.
	filtersPerSearch = 100
	pageSize         = 500
)

// groupsOf returns the names of a user's groups directly below Config.Groups. A group elsewhere counts only as a member of these,
// so somebody who may create groups there gains nothing by choosing a name.
func (d *ldapBackend) groupsOf(c *ldap.Conn, user *ldap.Entry) (names []string, err error) {
	direct := hasMember(user)
	if uid := cmp.Or(user.GetEqualFoldAttributeValue("uid"), user.GetEqualFoldAttributeValue("sAMAccountName")); uid != "" {
		direct += "(memberUid=" + ldap.EscapeFilter(uid) + ")"
	}
	filters, err := withNested(c, d.top, direct)
	if ldap.IsErrorAnyOf(err, ldap.LDAPResultNoSuchObject, ldap.LDAPResultInsufficientAccessRights, ldap.LDAPResultReferral, ldap.LDAPResultUnwillingToPerform) {
		filters, err = withNested(c, d.Groups, direct) // the reader may search only people and groups
	}
	if err != nil {
		return nil, err
	}
	groups, err := searchGroups(c, d.Groups, ldap.ScopeSingleLevel, filters)
	for _, g := range groups {
		names = append(names, g.GetEqualFoldAttributeValues("cn")...)
	}
	return names, err
}

// hasMember returns the filters for the groups that list an entry.
func hasMember(e *ldap.Entry) string {
	return fmt.Sprintf("(member=%s)(uniqueMember=%[1]s)", ldap.EscapeFilter(e.DN))
}

// withNested extends the filter for a user's direct groups by one for each group below base that the user is in, at any depth.
// Groups may contain each other.
func withNested(c *ldap.Conn, base, direct string) ([]string, error) {
	filters, seen := []string{direct}, map[string]bool{}
	for searched := 0; searched < len(filters); {
		groups, err := searchGroups(c, base, ldap.ScopeWholeSubtree, filters[searched:])
		if err != nil {
			return nil, err
		}
		searched = len(filters)
		for _, g := range groups {
			if !seen[g.DN] {
				seen[g.DN] = true
				filters = append(filters, hasMember(g))
			}
		}
		if len(seen) > maxGroups {
			return nil, refusal{fmt.Errorf("the user is in more than %d groups", maxGroups)}
		}
	}
	return filters, nil
}

// searchGroups returns the entries that match any of the filters.
func searchGroups(c *ldap.Conn, base string, scope int, filters []string) (groups []*ldap.Entry, err error) {
	for some := range slices.Chunk(filters, filtersPerSearch) {
		filter := "(|" + strings.Join(some, "") + ")"
		found, err := c.SearchWithPaging(ldap.NewSearchRequest(base, scope, ldap.NeverDerefAliases, maxGroups, 0, false, filter, []string{"cn"}, nil), pageSize)
		if err != nil {
			return nil, err
		}
		groups = append(groups, found.Entries...)
	}
	return groups, nil
}

// commonAncestor returns the longest DN with which two DNs end, or "".
func commonAncestor(a, b string) (string, error) {
	top, errA := ldap.ParseDN(a)
	other, errB := ldap.ParseDN(b)
	if err := errors.Join(errA, errB); err != nil {
		return "", err
	}
	for len(top.RDNs) > 0 && !top.EqualFold(other) && !top.AncestorOfFold(other) {
		top.RDNs = top.RDNs[1:]
	}
	return top.String(), nil
}
