// Package sso is single sign-on: users log in to a ledger through their organization's identity provider.
//
//	provider, err := sso.Open(options)
//	step, err := provider.Begin(ctx, key, false)      // where the user logs in
//	identity, err := provider.End(ctx, key, response) // the key gets an account and the roles of the user's groups
//	provider.Run(ctx)                                 // synchronizes the roles every few minutes
//
// A backend (oidc.go or ldap.go) supplies a user's identity and groups. The admin's configuration maps groups to roles.
// [Provider] writes identities and roles into the directory of the ledger, with a key that has only the role registrar.
//
// # Invariants
//
//   - The server signs for no user. A login grants rights to a key whose possession the user's device has proven.
//   - A login ends with the key with which it began.
//   - A user is an issuer and a subject, never a name, which others can get later.
//   - A definite response of the identity provider revokes at the next check. Missing or unclear responses revoke after
//     maxSilence. So does a login without a refresh token, about which nobody can be asked.
//   - A Provider revokes only roles that it granted.
package sso
