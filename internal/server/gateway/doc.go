// Package gateway holds the rules that every protocol of a server shares. The HTTP API, the pages, WebDAV, Git, the PostgreSQL
// port, replication and hooks translate their messages, and ask this package for everything else:
//
//	slot, err := g.Acquire(ctx, address)  // limits: wait until the client's address has a free slot
//	client, err := g.Authenticate(r)      // authentication: a token, a signed handshake, or nobody
//	s, rest, err := g.Open(client, path)  // bans and read rights: s.View shows what the account may read
//	res, err := s.Commit(ctx, call)       // sign, submit, wait for the producer, and report the outcome
//	refusal := g.Refuse(path, client, err) // what the client may learn about an error
//
// # Invariants
//
//   - A banned account, an account without a role and a ledger that does not exist get the same error, [sync.Denied].
//   - An operation refuses restricted accounts and callers, unless it names a wider [Audience].
//   - Rights are read for each request. A session that lasts longer calls [Session.Renew] before each unit of work.
//   - A write is done, refused or pending. Pending is never reported as done: [Session.Commit] turns it into an error for
//     the protocols that have no way to say it.
package gateway
