// Package dd is the distributed directory: a small, slow chain that says who may do what
// in a ledger, which branches it has, and what its tags name. All other trust rests on
// it.
//
// It is for tools that administer identities, roles and producers. Most programs grant rights with package aergo, at
// github.com/aergo-git/aergo-git.
//
// # Which function first
//
// Create begins a ledger, Adopt copies one from a peer, and Open opens the one in a
// store. A State is the content of the directory after one of its blocks: Directory.Head
// returns the newest, Directory.At that of any directory block. Decide answers every
// question of permission from a State.
//
//	d, err := dd.Open(store, store)
//	s, err := d.Head()
//	err = dd.Decide(s, dd.Question{Account: bob, Right: dd.RightWrite, Branch: id})
//
// To change the directory, anybody can make a signed operation with Propose. The
// directory's producer puts operations into blocks with Append:
//
//	op, err := dd.Propose(s, dd.Grant{Role: dd.Writer, Pattern: "eu/*", Account: bob}, now, salt, nil, key)
//	s, err = d.Append(batch, now, []dd.SignedOperation{op}, nil, key)
//	err = batch.Commit()
//
// A root matter needs the signatures of several admins. It begins with NewProposal, and
// each admin signs on his own machine (Proposal.Sign, Join, Status, Complete).
//
// # The chain
//
// The ledger id is the hash of the Genesis. Block 0 follows from the genesis and is
// signed by the owner. It registers the owner's identity and roles, the branch main and
// the engine. Each later block lists operations, is signed by the directory's producer,
// and has the root of the state map after it.
//
// State.Next verifies a block and returns the next state, for our own blocks and for
// foreign ones. State.Follow does this for many blocks at once, and VerifyChain for a
// stored chain from the genesis on. They trust only the ledger id. If there are two
// chains, State.Better decides which one Directory.Accept follows.
//
// After [SetValidators], a BFT validator set takes the producer's place. A block then begins as a [Draft], and is valid with
// the certificate of a quorum.
//
// Records of the state map, by key:
//
//	"ledger"                        owner, producer, threshold, state format, visibility, term
//	"engine"                        number of the engine in force
//	"identity", name                account and descriptor
//	"account", account              name of the account's identity
//	"keys", account                 present descriptor, if the keys were changed
//	"revoked", account, key         directory block and reason of a revocation
//	"last", account, key, branch    last block up to which a revoked key counts
//	"key", key, account             account; finds an account by a present key
//	"past", account, descriptor     directory block until which the descriptor was present
//	"branch", id                    name, creator, salt, producer, epoch, policy, first parent, protection
//	"deleted", id                   name, who deleted it, and when
//	"name", branch name             id
//	"peer", name                    account, addresses, whether it is a mirror
//	"tag", name                     block, branch, tagger, message, time
//	"role", role, pattern, account  a grant
//	"member", account               number of the account's roles of each kind
//	"erased", id                    number of the directory block that erased a transaction or value
//	"block", id                     number of each earlier directory block
//	"seen", account, salt           id of an operation, so that none counts twice
//
// # Excerpts
//
// A short proof has an [Excerpt] in place of the chain. Its States answer from Merkle paths, so Decide and
// VerifyStatement are the same for both kinds of proof.
//
// # Head statements
//
// A block's signature says who made it. A Statement says that it is published. Sequences
// never fall. Two statements with the same branch, epoch and sequence but different
// blocks are evidence against their producer: TakeStatement stores it, and CheckContested
// refuses the branch until an admin decides.
//
// # Protected branches
//
// ProtectBranch sets rules for merges into a branch: a policy, approvals and INVARIANTs.
// Package repo enforces them, and Verify checks each block by the directory block that it
// names. An Approval is an account's consent to merge one block into one branch.
//
// # Invariants
//
//   - Only Decide decides permissions. It is a pure function.
//   - Foreign bytes are verified before they lead to a State. Directory.At trusts the store,
//     which has only verified blocks.
//   - This package reads no clock or random numbers, and never depends on the order of a map.
//
// Formats with vectors: docs/formats/directory.md, testdata/vectors/directory.json.
package dd
