package sso

import (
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

// omitted reports whether the issuer has left out a claim because it is too long.
func (c claims) omitted(name string) bool {
	return c.get(name) == nil && (c.get("_claim_names."+name) != nil || name == "groups" && c["hasgroups"] == true)
}

// texts returns a claim that is a list of strings, a single string, or absent.
func (c claims) texts(name string) (list []string, err error) {
	value := c.get(name)
	values, isList := value.([]any)
	if !isList && value != nil {
		values = []any{value}
	}
	for _, v := range values {
		text, ok := v.(string)
		if !ok {
			return nil, fmt.Errorf("the claim %s is not a list of strings", name)
		}
		list = append(list, text)
	}
	return list, nil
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
