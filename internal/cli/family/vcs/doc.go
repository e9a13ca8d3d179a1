// Package vcs has the commands that create a ledger and work with its branches: init, status, branch, switch, commit, merge,
// resolve, revert, request and their relatives.
package vcs
