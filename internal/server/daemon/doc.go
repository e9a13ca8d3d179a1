// Package daemon is the server: it owns the ports, the routes, the background work and the shutdown.
//
// [Serve] and [ServeFolder] serve one ledger, [ServeHost] a folder with many, and [ServeNode] a machine's share of a hub. All
// four run the same sequence, see server.go:
//
//  1. Open the ports and the local socket, so that a busy port fails before anything is changed.
//  2. Open what is served, and build the one gateway through which every protocol admits its clients.
//  3. Call [Config].Announce.
//  4. Run requests, commands and background work: followers, validators, hooks and periodic tasks.
//  5. When the context ends, stop accepting, give running requests and commands a fixed time, and then stop the background work.
//
// The package prints nothing and parses no command line. Commands that arrive at the socket go to [Config].RunCommand.
//
// neighbours.go chooses the peers of a single ledger, and host_replication.go keeps the ledgers of several hosts current.
// routes.go says which package serves which path. metrics.go and gauges.go have the metrics, and ready.go says when writes can succeed.
package daemon
