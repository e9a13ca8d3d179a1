// Package command has the one [Context] that each command of the command line gets: the streams, the global flags, the user's files
// and keys, and the repository once the command has opened it. It knows no command.
//
// If a daemon has the repository open, it runs the command instead of the user's process. So a command reaches the user's files
// through Context.Disk and the keys through Context.Keyring, and never through package os.
package command
