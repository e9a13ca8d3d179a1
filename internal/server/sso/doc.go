// Package sso lets people log in to a ledger with their company account.
//
//	door, err := login.Open(options)
//	step, err := door.Begin(ctx, key, false)      // where the person logs in
//	welcome, err := door.End(ctx, key, answer)    // his key has an account and the rights of his groups
//	door.Run(ctx)                                 // asks the company every few minutes
//
// A company's server provides a user's identity and groups (company, with oidc.go and ldap.go). The admin's configuration maps
// groups to roles. Door writes identities and roles into the directory of the ledger, with a key that has only the role
// registrar.
//
// # Invariants
//
//   - The server signs for no person. A login grants rights to a key whose possession the person's device has proven.
//   - A login ends with the key with which it began.
//   - A person is an issuer and a subject, never a name, which others can get later.
//   - A definite answer of the identity provider revokes at the next check. Missing or unclear answers revoke after maxSilence.
//   - Door takes back only roles that it gave.
package sso
