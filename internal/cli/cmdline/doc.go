// Package cmdline parses a command line against the tree of commands, and prints help from that tree.
//
// Flags may appear anywhere, also before the command. [ParseCommandLine] puts them in the order that the flag library needs. After
// the command's name, its own declaration says whether a flag takes a value. Before the name, a flag takes a value if it does so in
// any command. Before that, [Translate] replaces the spellings of other programs.
package cmdline
