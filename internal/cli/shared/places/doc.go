// Package places turns a name or an address on the command line into a connection: to a server, a folder, a bundle, a store or a Git
// repository.
package places
