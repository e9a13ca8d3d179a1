// Package horde spreads ledgers over machines of several owners, without a scheduler. A hub serves a ledger with the contract
// of the template horde. Each [Node] reads the tables node and job there, computes the same placement with [Place], and
// does its part: it keeps replicas, acts as a standby, and runs hooks.
//
// # Invariants
//
//   - Place depends on nothing but the two tables, and uses only integers. So all nodes agree.
//   - A node verifies all that it stores, as any clone does. Rights are those of each ledger's own directory: the hub
//     decides where a ledger goes, and cannot let anybody read it, write to it or become its standby.
//   - A node reports a miss only for data that it has had itself for a round, and that the other node may read.
//     So a job that nobody can do harms no node.
//   - A node runs only WebAssembly modules, and never deletes a ledger whose blocks it makes.
package horde
