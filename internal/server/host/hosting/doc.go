// Package hosting has what a person does on a multi-ledger host: publishing ledgers, invitations, devices, teams and removal. It also defines the
// protocol, which package hostapi serves.
//
// The host has no right in any ledger except to make its blocks. So each method of [Client] reads directories, verifies them, signs the changes
// with the person's key, and sends them.
//
// # Organisations
//
// The folder OWNER of a host is an organisation. Its people and teams are the directory of the ledger OWNER/_org, which has no contracts:
//
//	a person     an identity, whose keys are the person's devices, with a role on the pattern "people"
//	an admin     has the role admin on *
//	a team       the identity team.NAME, for which nobody can sign
//	its members  have the role reader on team.NAME
//	its ledgers  the team has a role on the id of each, and as an editor also on ID/editors
//
// That directory grants nothing in other ledgers. It is the verified list from which an admin's command signs the grants of each ledger.
//
// # Invitations
//
// The inviter makes a one-time key, signs grants to it, and leaves them with the host. Only the link has the private key. To join is to sign, with
// that key, its replacement by one's own. The host applies all of it in one directory block, so the one-time key never holds a right.
//
// # Leaving
//
// [Client.Access] knows all that a person has, and [Client.Remove] ends it. An account that owns contracts or a ledger is handed to the team
// (see [dd.State.HandToTeam]). It is then no person any more: it is not listed, and nobody gets it back. Each change that the client sends also
// keeps the keys of these accounts equal to those of the admins, in the same directory block.
//
// # Simultaneous commands
//
// A command reads and writes several directories, one after the other. So a caller that changes people, teams or devices does all of that
// within [Client.Exclusively]. [Client.Create], [Client.Publish] and [Client.Join] take the lease themselves.
//
// # A restored host
//
// A client keeps the directories that it has seen ([Copies]). A host that lacks their newest blocks gets them back. If it has made others in
// their place, [Client.Losses] says what is lost, and [Client.Rejoin] signs it again.
package hosting
