// Package server has the commands with which an operator runs and maintains a replica: serve, node, peers, store, on, activity, ban,
// gc, archive and erase.
package server
