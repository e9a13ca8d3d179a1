package sso

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// claims are what an issuer says of somebody.
type claims map[string]any

// nameClaims are the claims in which issuers send a user's name. AD FS sends only upn and unique_name.
var nameClaims = []string{"preferred_username", "upn", "email", "unique_name"}

// get returns a claim, or nil. If no claim has the whole name, dots lead into objects, as in realm_access.roles.
func (c claims) get(name string) any {
	if value, ok := c[name]; ok {
		return value
	}
	outer, rest, _ := strings.Cut(name, ".")
	if inner, ok := c[outer].(map[string]any); ok {
		return claims(inner).get(rest)
	}
	return nil
}

// standardClaims are the claims that decide a login, under their default names.
type standardClaims struct {
	Name      string            `json:"preferred_username"`
	Groups    stringList        `json:"groups"`
	Elsewhere map[string]string `json:"_claim_names"` // of claims that are too long
}

// standard reads the claims that a configuration names. It fails if the issuer has left out the groups because they are too many.
func (c claims) standard(config Config) (s standardClaims, err error) {
	groups := config.GroupsClaim
	renamed, err := json.Marshal(claims{"preferred_username": c.userName(config.NameClaim), "groups": c.get(groups), "_claim_names": c["_claim_names"]})
	if err = cmp.Or(err, json.Unmarshal(renamed, &s)); err != nil {
		return s, fmt.Errorf("the claim %s is not a list of strings, or _claim_names is malformed: %w", groups, err)
	}
	if s.Groups == nil && (s.Elsewhere[groups] != "" || groups == "groups" && c["hasgroups"] == true) {
		return s, errors.New("it omits the groups of users who are in many groups. Configure it to send only the groups that have rights here")
	}
	return s, nil
}

// stringList is a JSON list of strings, or a single string.
type stringList []string

// UnmarshalJSON implements json.Unmarshaler.
func (n *stringList) UnmarshalJSON(data []byte) error {
	if strings.HasPrefix(string(data), `"`) {
		*n = stringList{""}
		return json.Unmarshal(data, &(*n)[0])
	}
	return json.Unmarshal(data, (*[]string)(n))
}

// userName returns the preferred claim, or else the first of nameClaims that is present.
func (c claims) userName(preferred string) string {
	for _, name := range append([]string{preferred}, nameClaims...) {
		if text, _ := c.get(name).(string); text != "" {
			return text
		}
	}
	return ""
}

// hasName reports whether the preferred claim is present or, if there is none, one of nameClaims.
func (c claims) hasName(preferred string) bool {
	if preferred != "" {
		return c.get(preferred) != nil
	}
	return c.userName("") != ""
}
