// Package spread decides which peers keep a file, and when another peer may drop its copy. It has no clock, socket or disk.
//
// # Why no file loses its last copy
//
// Peers may have different directories, and drop at the same time. The argument needs neither agreement nor a lock:
//
//  1. The rank of a peer for a file depends only on the file and the peer's account, so all directories order any two peers alike.
//  2. A peer drops a file only if it is listed and is no keeper. So all N keepers of its directory rank before it.
//  3. It drops only after each of these keepers has proved its copy.
//
// Of all peers that have ever dropped a file, take the one that ranks first. N peers before it have had the file, and none of them has
// ever dropped it. So they still have it, unless their disks have failed or they have lied.
//
// Invariant: nothing else, such as the number of copies, the other peers or a weight, may influence the rank.
package spread

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Placement is what a directory says about the copies of files.
type Placement struct {
	Copies int              // of each file; 0 means that every replica keeps all files
	Peers  []object.Account // that can be keepers, each once
}

// ID is equal for placements with the same copies and peers.
func (p Placement) ID() object.Hash {
	return sha256.Sum256(fmt.Appendf(nil, "%d %s", p.Copies, slices.Sorted(slices.Values(p.Peers))))
}

// Ranked returns all peers in the order of rendezvous hashing: by SHA-256(file || account), the lowest first. Adding or removing a
// peer does not change the order of the others.
func (p Placement) Ranked(file object.Hash) []object.Account {
	ranks := make(map[object.Account][]byte, len(p.Peers))
	for _, peer := range p.Peers {
		rank := sha256.Sum256(append(file[:], peer...))
		ranks[peer] = rank[:]
	}
	return slices.SortedFunc(slices.Values(p.Peers), func(a, b object.Account) int { return bytes.Compare(ranks[a], ranks[b]) })
}

// Keepers returns the peers that must keep a file.
func (p Placement) Keepers(file object.Hash) []object.Account {
	ranked := p.Ranked(file)
	if p.Copies == 0 || p.Copies > len(ranked) {
		return ranked
	}
	return ranked[:p.Copies]
}

// IsSpare reports whether a replica's copy of a file is one too many. A replica that is not a peer keeps all files, because it may rank
// before the keepers.
func (p Placement) IsSpare(replica object.Account, file object.Hash) bool {
	return slices.Contains(p.Peers, replica) && !slices.Contains(p.Keepers(file), replica)
}

// MayDrop reports whether a replica may drop a file that some peers have just proved.
func (p Placement) MayDrop(replica object.Account, file object.Hash, provers []object.Account) bool {
	lacksProof := func(keeper object.Account) bool { return !slices.Contains(provers, keeper) }
	return p.IsSpare(replica, file) && !slices.ContainsFunc(p.Keepers(file), lacksProof)
}

// MayProve reports whether a peer may prove a file to a challenger with some placement. If it is another one, one of them is outdated,
// and a drop might have to be undone.
func (p Placement) MayProve(peer object.Account, file, placement object.Hash) bool {
	return p.ID() == placement && slices.Contains(p.Keepers(file), peer)
}
