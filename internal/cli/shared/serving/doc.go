// Package serving starts a daemon for a command, and reads its tokens, its hooks and the folder of a host.
package serving
