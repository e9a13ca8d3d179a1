// Package render prints the output of a command for people: messages, tables, progress bars and the graph of a history.
// Results go to standard output, and notes to standard error. When the command prints JSON, both kinds of text are left out.
package render
