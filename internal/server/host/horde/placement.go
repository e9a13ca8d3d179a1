package horde

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
)

// Placement has the nodes of each ledger, in order. The first node is the standby, and the first HookCopies run the hooks.
type Placement map[objectstore.Hash][]objectstore.Account

func (j Job) standsBy(rank int) bool  { return j.Standby && rank == 0 }
func (j Job) runsHooks(rank int) bool { return j.Hooks != "" && rank >= 0 && rank < HookCopies }

// Place decides which nodes keep which ledger, by weighted rendezvous hashing. The order of the rows does not matter.
//
// A node's share follows its Store, and its jobs never reserve more. No owner gets a second replica of a ledger while another
// owner has none. A job gets fewer replicas if too few nodes have space. As long as no node is full, a node that leaves moves
// only its own jobs, and a node that joins takes jobs only for itself. A new job never moves an older one.
func Place(members []Member, jobs []Job) Placement {
	type candidate struct {
		*Member
		cost   uint64 // the lowest cost for each byte of Store wins
		second int    // better candidates of the same owner
	}
	jobs = slices.Clone(jobs)
	slices.SortFunc(jobs, func(a, b Job) int {
		return cmp.Or(cmp.Compare(a.Since, b.Since), bytes.Compare(a.Ledger[:], b.Ledger[:]))
	})
	placed, reserved := Placement{}, map[objectstore.Account]int64{}
	for _, j := range jobs {
		var list []candidate
		for i, m := range members {
			if m.State == In && j.Bytes > 0 && j.Bytes <= m.Store-reserved[m.Account] && (len(j.Nodes) == 0 || slices.Contains(j.Nodes, m.Account)) {
				sum := sha256.Sum256(append(j.Ledger[:], m.Account...))
				list = append(list, candidate{Member: &members[i], cost: minusLog(binary.BigEndian.Uint64(sum[:]))})
			}
		}
		slices.SortFunc(list, func(a, b candidate) int {
			aHigh, aLow := bits.Mul64(a.cost, uint64(b.Store))
			bHigh, bLow := bits.Mul64(b.cost, uint64(a.Store))
			return cmp.Or(cmp.Compare(aHigh, bHigh), cmp.Compare(aLow, bLow), cmp.Compare(a.Account, b.Account))
		})
		has := map[string]int{}
		for i, c := range list {
			list[i].second = has[c.Owner]
			has[c.Owner]++
		}
		slices.SortStableFunc(list, func(a, b candidate) int { return a.second - b.second })
		for _, c := range list[:max(0, min(j.Copies, MostCopies, len(list)))] {
			placed[j.Ledger] = append(placed[j.Ledger], c.Account)
			reserved[c.Account] += j.Bytes
		}
	}
	return placed
}

// minusLog returns -log2(x / 2^64) with 32 bits after the point. Package math rounds differently on different processors.
func minusLog(x uint64) uint64 {
	zeros := bits.LeadingZeros64(x | 1)
	x = (x | 1) << zeros // from 1 to 2, with 63 bits after the point
	var fraction uint64
	for range 32 {
		x, _ = bits.Mul64(x, x) // from 1 to 4, with 62 bits after the point
		if fraction = fraction<<1 | x>>63; x>>63 == 0 {
			x <<= 1
		}
	}
	return uint64(zeros+1)<<32 - fraction
}
