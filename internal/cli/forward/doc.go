// Package forward lets a daemon run a command for its user, because only one process can open a repository.
//
// The process that the user started becomes a [Client]: it sends its command line through the socket of package control. In the
// daemon, the command reaches the user's streams, files, keys and terminal through a [User].
//
// The client decides what the daemon gets. It opens only the files that the command line or its batch or contract names, and
// writes only to outputs. It keeps private keys and passphrases to itself, and signs only for known purposes and for one ledger.
package forward
