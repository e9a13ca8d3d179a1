// Package cmdline parses a command line against the tree of commands, and prints help from that tree.
//
// Flags may appear anywhere, also before the command. [ParseCommandLine] puts them in the order that the flag library needs. This
// is unambiguous because a flag either takes a value in all commands or in none.
package cmdline
