// Package metadir names the files that the command and the daemon keep in the folder .aergo of a repository. Package
// repo/internal/commit lists those of the library.
//
//	config.toml     settings of the server
//	key             the name of the folder's usual key
//	socket          where a daemon accepts commands; user names the command that has the ledger open
//	previous        the previous branch, for aergo switch -
//	remotes         other replicas; banned has the accounts that this server blocks
//	store.keys      the keys of an encrypted bucket
//	tokens.json     the keys of tokens, and the hashes of their secrets
//	password.json   on a host: the verifier of the password with which psql reads
//	login.toml      the identity provider; logins.json has the users who have logged in
//	hooks/          for each hook its definition, its position and its failed events
//	links/          for each link the other ledger's address, and a replica of its rows that may be deleted
package metadir

import "path/filepath"

// Name is the name of that folder.
const Name = ".aergo"

// GitRemotes is the folder with a copy of each Git remote. It may be deleted at any time.
const GitRemotes = "git-remotes"

// Path returns the path of a file in the folder .aergo of dir, or of the folder itself if name is empty. dir may also be that folder.
func Path(dir, name string) string {
	if filepath.Base(dir) != Name {
		dir = filepath.Join(dir, Name)
	}
	return filepath.Join(dir, name)
}
