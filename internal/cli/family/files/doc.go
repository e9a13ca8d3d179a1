// Package files has the commands for the files in a ledger: put, get, cat, ls and rm.
package files
