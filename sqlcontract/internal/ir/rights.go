package ir

import (
	"slices"
)

// The rights that OWNER MAY NOT can name, besides the right to grant a role.
const (
	RightDeploy = "DEPLOY" // deploy a new version
	RightWrite  = "WRITE"  // write rows without an action: by ad-hoc statements, a revert, a chosen value in a merge, or a MIGRATION
	RightGrant  = "GRANT " // with a role: hold it as the owner, grant it and revoke it
)

// OwnerMay tells whether the contract leaves a right to its owner: "DEPLOY", "WRITE", or "GRANT
// role".
func (c *Contract) OwnerMay(right string) bool { return !slices.Contains(c.OwnerMayNot, right) }

// Roles gives the roles that the contract uses, in order.
func (c *Contract) Roles() []string {
	roles := slices.Clone(c.Writers)
	for _, a := range c.Actions {
		roles = append(roles, a.Roles...)
	}
	for _, r := range c.Rules {
		roles = append(roles, r.Roles...)
	}
	for _, r := range c.ReadRules {
		roles = append(roles, r.Roles...)
	}
	slices.Sort(roles)
	return slices.Compact(roles)
}
