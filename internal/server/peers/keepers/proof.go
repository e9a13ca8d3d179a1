package keepers

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// challenge asks a keeper to prove its copies of some files.
type challenge struct {
	Nonce     objectstore.Hash   `cbor:"1,keyasint"`
	Placement objectstore.Hash   `cbor:"2,keyasint"`
	Files     []objectstore.Hash `cbor:"3,keyasint,omitempty"`
}

// response has one proof for each file of a challenge.
type response struct {
	Proofs    []proof        `cbor:"1,keyasint,omitempty"`
	Signature sign.Signature `cbor:"2,keyasint"`
}

// proof is zero for a file that the keeper does not prove.
type proof struct {
	Digest objectstore.Hash `cbor:"1,keyasint,omitzero"`
	Size   uint32           `cbor:"2,keyasint,omitempty"` // in KiB, rounded up
}

// signedID returns what a keeper signs. The text is no CBOR map, so the signature cannot serve as a handshake.
func signedID(challenge []byte, proofs []proof) (objectstore.Hash, error) {
	data, err := wire.Marshal(append([]proof{}, proofs...)) // nil would have another encoding
	return objectstore.Sum(objectstore.KindGreeting, slices.Concat([]byte("aergo-git copies\n"), challenge, data)), err
}

// partReader returns a verified part of a file.
type partReader func(file, part objectstore.Hash) (objectstore.Kind, []byte, error)

// readCopy hashes a nonce and all parts of a file. The result is zero if a part is missing or damaged.
func readCopy(ctx context.Context, store *files.Store, read partReader, nonce, file objectstore.Hash) (proof, error) {
	parts, err := store.Parts(file)
	if err != nil {
		return proof{}, unlessMissing(err)
	}
	digest, size := sha256.New(), 0
	digest.Write(nonce[:])
	for _, id := range parts {
		if err := ctx.Err(); err != nil {
			return proof{}, err
		}
		_, data, err := read(file, id)
		if err != nil {
			return proof{}, unlessMissing(err)
		}
		digest.Write(data)
		size += len(data)
	}
	return proof{Digest: objectstore.Hash(digest.Sum(nil)), Size: uint32((size + 1023) >> 10)}, nil
}

// unlessMissing returns nil for the error of a part that is missing or damaged. The store forgets a damaged part, so it is fetched again.
func unlessMissing(err error) error {
	shown := fault.Shown(err)
	if errors.Is(err, objectstore.ErrNotFound) || shown != nil && shown.ID == fault.Damaged {
		return nil
	}
	return err
}

// by binds a proof to a keeper, so that another keeper cannot pass it on as its own.
func (p proof) by(keeper objectstore.Account) proof {
	if p != (proof{}) {
		p.Digest = sha256.Sum256(append(p.Digest[:], keeper...))
	}
	return p
}

// ProveCopies responds to a challenge; see sync.Client.ChallengeCopies.
func (p *Peer) ProveCopies(ctx context.Context, from sync.Files, data []byte) ([]byte, error) {
	var c challenge
	if err := wire.Unmarshal(data, &c); err != nil || len(c.Files) > maxChallenged {
		return nil, fault.New(fault.ProtocolViolation, "", "the challenge cannot be read, or names more than %d files", maxChallenged)
	}
	n, err := p.network()
	if err != nil {
		return nil, err
	}
	defer n.Close()
	main, err := readMain(p.repo.Ledger())
	if err != nil {
		return nil, err
	}

	var r response
	for _, file := range c.Files {
		inMain, _, err := main.names(file)
		if err != nil {
			return nil, err
		}
		var own proof
		if inMain && n.MayProve(p.self, file, c.Placement) {
			if own, err = readCopy(ctx, p.repo.Files(), from.Read, c.Nonce, file); err != nil {
				return nil, err
			}
		}
		r.Proofs = append(r.Proofs, own.by(p.self))
	}

	id, err := signedID(data, r.Proofs)
	if err != nil {
		return nil, err
	}
	if r.Signature, err = sign.Sign(p.machine, sign.PurposeSession, p.repo.Ledger().ID(), id); err != nil {
		return nil, err
	}
	return wire.Marshal(r)
}

// challengePeer returns the signed proofs of a peer, or nil if it has failed.
func (n *Network) challengePeer(ctx context.Context, peer objectstore.Account, c challenge) ([]proof, error) {
	data, err := wire.Marshal(c)
	if err != nil {
		return nil, err
	}
	var r response
	isAnswered, err := n.ask(ctx, peer, func(client *sync.Client) error {
		wait := challengeWait
		if len(c.Files) == 0 {
			wait = probeWait
		}
		ctx, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		received, err := client.ChallengeCopies(ctx, data)
		if err != nil {
			return err
		}
		if wire.Unmarshal(received, &r) != nil || len(r.Proofs) != len(c.Files) || !r.isSigned(data, client.Address) {
			return fault.New(fault.ServerKeyMismatch, "Compare the address and the key of the peer with its server: aergo peers",
				"the proofs from %s are malformed, or not signed by the key of this peer", client.Address.URL)
		}
		return nil
	})
	if !isAnswered {
		return nil, err
	}
	return r.Proofs, nil
}

// isSigned reports whether the key of an address has signed the response to a challenge.
func (r response) isSigned(challenge []byte, at sync.Address) bool {
	id, err := signedID(challenge, r.Proofs)
	if err != nil || sign.Verify(r.Signature, sign.PurposeSession, at.Ledger, id) != nil {
		return false
	}
	pin, err := sync.PinOfKey(r.Signature.Key)
	return err == nil && pin == at.Server
}

// Copies is the result of challenging the keepers of a file.
type Copies struct {
	File   objectstore.Hash
	Proved []objectstore.Account // the keepers that have proved their copies
	Size   int64                 // in bytes, rounded up to KiB; 0 if no keeper has proved the file
	// IsCompared says that this replica has the file, and has compared the proofs with it. Otherwise they are only signed statements.
	IsCompared bool
}

// challengeKeepers challenges all keepers of some files, with a fresh nonce.
func (n *Network) challengeKeepers(ctx context.Context, names []objectstore.Hash) ([]Copies, error) {
	c := challenge{Placement: n.ID()}
	if _, err := rand.Read(c.Nonce[:]); err != nil {
		return nil, err
	}
	store := n.repo.Files()
	readLocal := func(_, part objectstore.Hash) (objectstore.Kind, []byte, error) { return store.Get(part) }

	all, local := make([]Copies, len(names)), make([]proof, len(names))
	kept := map[objectstore.Account][]int{}
	for i, name := range names {
		var err error
		if local[i], err = readCopy(ctx, store, readLocal, c.Nonce, name); err != nil {
			return nil, err
		}
		all[i] = Copies{File: name, IsCompared: local[i] != proof{}}
		for _, keeper := range n.Keepers(name) {
			kept[keeper] = append(kept[keeper], i)
		}
	}

	for _, keeper := range n.Peers {
		for batch := range slices.Chunk(kept[keeper], maxChallenged) {
			c.Files = nil
			for _, i := range batch {
				c.Files = append(c.Files, names[i])
			}
			proofs, err := n.challengePeer(ctx, keeper, c)
			if err != nil {
				return nil, err
			}
			for k, got := range proofs {
				i := batch[k]
				isWrong := all[i].IsCompared && got != local[i].by(keeper)
				if !got.Digest.IsZero() && !isWrong {
					all[i].Proved, all[i].Size = append(all[i].Proved, keeper), int64(got.Size)<<10
				}
			}
		}
	}
	return all, nil
}

// Count challenges the keepers of all files in main's history.
func (n *Network) Count(ctx context.Context) ([]Copies, error) {
	names, err := ledger.LiveFiles(n.repo.Ledger())
	if err != nil {
		return nil, err
	}
	main, err := readMain(n.repo.Ledger())
	if err != nil {
		return nil, err
	}
	var ofMain []objectstore.Hash
	for _, name := range names {
		inMain, _, err := main.names(name)
		if err != nil {
			return nil, err
		}
		if inMain {
			ofMain = append(ofMain, name)
		}
	}
	return n.challengeKeepers(ctx, ofMain)
}
