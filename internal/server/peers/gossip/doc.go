// Package gossip lets the machines of one operator, or of several partners, find each other and detect failures.
//
//	list, err := gossip.Join(gossip.Options{…})
//	for _, m := range list.Alive() { … ask m.URL … }
//	<-list.Changed() // then look at Alive again
//	list.Leave()
//
// It is a thin layer on github.com/hashicorp/memberlist (SWIM): each machine probes another one every two seconds, and
// membership changes are sent along with the probes.
//
// # Invariants
//
//   - Membership says only which machines are alive and where. Any holder of a key can falsify both. So a caller treats
//     a Member as an untrusted address, and verifies all data from it.
//   - All traffic is encrypted with the first key of the file. Messages under an unknown key are ignored.
//   - An unreachable machine is retried: for ever if it is in Options.Join, otherwise for about a week, also after a restart.
package gossip
