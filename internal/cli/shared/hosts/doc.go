// Package hosts opens the user's session on a host, and tells the user what a host has lost or moved.
package hosts
