// Package access has the commands for keys, people and their rights: key, login, join, invite, team, share, grant, revoke, token, dd
// and their relatives.
package access
