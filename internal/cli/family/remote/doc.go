// Package remote has the commands that exchange blocks with other replicas: clone, fetch, pull, push, follow, sync, rejoin, publish,
// remote, bundle and git.
package remote
