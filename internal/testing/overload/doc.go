// Package overload tests that one owner cannot end a host, or shut its other owners out. Run it with make overload.
//
// The host has 1 GB of memory. One owner sends oversized transactions and queries on 20 SQL connections, while another one makes small calls.
// All listen on loopback only.
package overload
