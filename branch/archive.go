package branch

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// An Archive is a bundle to which a replica has moved old blocks. The record is a hint for people: nobody has signed it, and no
// replica contacts the place by itself.
type Archive struct {
	_     struct{} `cbor:",toarray"`
	Place string   // a path on the machine that wrote it, or the address of a bucket
	// First and Last are the lowest and the highest generation of the blocks that were moved.
	First, Last uint64
	// Newest is the time of the newest block in ms. The bundle also has the blocks that stayed, up to that one.
	Newest int64
}

// Limits of the archives that a peer names. Together they fit into one message.
const (
	MaxArchives = 100
	maxPlace    = 512
)

// Check fails unless the place can be shown to a person as the argument of a command.
func (a Archive) Check() error {
	unprintable := func(r rune) bool { return !unicode15.IsPrint(r) || r == utf8.RuneError }
	if a.Place == "" || a.Place[0] == '-' || len(a.Place) > maxPlace || strings.ContainsFunc(a.Place, unprintable) {
		return fault.New(fault.InvalidArgument, "Choose another name.", "the name of an archive must be printable, have 1 to %d bytes, and not begin with a hyphen", maxPlace)
	}
	return nil
}

// Covers reports whether a block is in the range that was moved to the archive.
func (a Archive) Covers(b Block) bool { return a.First <= b.Generation && b.Generation <= a.Last }

// PlacesOf returns the places of archives.
func PlacesOf(list []Archive) []string {
	return slicesx.Map(list, func(a Archive) string { return a.Place })
}

// The index has two lists of archives, so that no peer can displace those that this replica has written.
const (
	ownArchives   = "archives/own"
	peersArchives = "archives/peers"
)

// indexedKey is in the index while all shallow blocks were archived by this replica, which keeps their index entries.
const indexedKey = "archives/indexed"

// Archives returns the archives that this replica has written or heard of, oldest first.
func (h *History) Archives() ([]Archive, error) {
	peers, err1 := h.archives(peersArchives)
	own, err2 := h.archives(ownArchives)
	return withArchives(peers, own...), errors.Join(err1, err2)
}

func (h *History) archives(key string) (list []Archive, err error) {
	if h.shallow == nil {
		return nil, nil
	}
	data, err := h.shallow([]byte(key))
	if found, err := objectstore.Exists(data, err); !found {
		return nil, err
	}
	err = wire.Unmarshal(data, &list)
	return list, err
}

// withArchives returns a list with more archives, which replace those at the same places.
func withArchives(list []Archive, more ...Archive) []Archive {
	list = slices.Clone(list)
	for _, a := range more {
		if i := slices.IndexFunc(list, func(old Archive) bool { return old.Place == a.Place }); i >= 0 {
			list[i] = a
		} else {
			list = append(list, a)
		}
	}
	slices.SortStableFunc(list, func(a, b Archive) int { return cmp.Compare(a.Newest, b.Newest) })
	return list
}

func putArchives(b objectstore.Batch, key string, list []Archive) error {
	data, err := wire.Marshal(list)
	if err != nil {
		return err
	}
	return b.SetIndex([]byte(key), data)
}

// HearOf stores the archives that a peer has named. It writes only if one of them is news.
func (h *History) HearOf(db *objectstore.DB, named []Archive) error {
	if len(named) == 0 {
		return nil
	}
	old, err := h.archives(peersArchives)
	list := withArchives(old, named...)
	if list = list[max(0, len(list)-MaxArchives):]; err != nil || slices.Equal(list, old) {
		return err
	}
	return db.Update(func(b objectstore.Batch) error { return putArchives(b, peersArchives, list) })
}

// SetArchived records an archive in a batch, and makes its blocks shallow. indexed says that the index covers all blocks.
func (h *History) SetArchived(b objectstore.Batch, a Archive, blocks []objectstore.Hash, indexed bool) error {
	own, err := h.archives(ownArchives)
	if err != nil {
		return err
	}
	for _, old := range own {
		if old.Place == a.Place { // the same bundle serves a later cut
			a.First, a.Last = min(a.First, old.First), max(a.Last, old.Last)
		}
	}
	for _, id := range blocks {
		if err := b.SetIndex(shallowKey(id), []byte{}); err != nil {
			return err
		}
	}
	if indexed {
		err = b.SetIndex([]byte(indexedKey), []byte{})
	}
	return errors.Join(err, putArchives(b, ownArchives, withArchives(own, a)))
}

// OnlyArchived reports whether this replica has archived blocks, and has no other shallow ones. Its index then covers all blocks.
func (h *History) OnlyArchived() (bool, error) {
	if h.shallow == nil {
		return false, nil
	}
	return objectstore.Exists(h.shallow([]byte(indexedKey)))
}

// ArchivesOf returns the archives that may have a block, oldest first. It leaves out one whose whole range was archived again.
func ArchivesOf(list []Archive, b Block) (found []Archive) {
	for i, a := range list {
		if a.Covers(b) && !slices.ContainsFunc(list[i+1:], func(later Archive) bool { return later.First <= a.First && a.Last <= later.Last }) {
			found = append(found, a)
		}
	}
	return found
}

// NotHere is OnlyHeader, but names the archive if the block is in one.
func (h *History) NotHere(b Block) error {
	list, err := h.Archives()
	if list = ArchivesOf(list, b); err != nil || len(list) == 0 {
		return cmp.Or(err, OnlyHeader(b))
	}
	return Archived(b, list, "To read it in another folder: aergo clone ARCHIVE DIR\nTo bring the blocks back: aergo fetch --unshallow ARCHIVE")
}

// Archived is the error (AG0205) for a block that is in one of some archives. next is the advice.
func Archived(b Block, in []Archive, next string) error {
	return fault.New(ShallowCode, next, "the transactions and rows of block #%d %s were moved to the archive %s", b.Number, b.ID.Short(), strings.Join(PlacesOf(in), " or "))
}
