package blockrows

import (
	"bytes"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Sides has the net changes of both sides of a merge since a base, each in key order.
type Sides struct {
	ours, theirs []rowset.Change
}

// SidesSince returns the changes from one block to each of two others, or nil if the caller should compare the states.
func SidesSince(h *branch.History, base, ours, theirs objectstore.Hash) (*Sides, error) {
	toOurs, ok, err := pathBetweenIDs(h, base, ours)
	if err != nil || !ok {
		return nil, err
	}
	toTheirs, ok, err := pathBetweenIDs(h, base, theirs)
	if err != nil || !ok {
		return nil, err
	}
	if toOurs.fullLeaves+toTheirs.fullLeaves < largeLeaves {
		return nil, nil
	}

	here, ok, err := toOurs.read(h)
	if err != nil || !ok || here.hasErased {
		return nil, err
	}
	there, ok, err := toTheirs.read(h)
	if err != nil || !ok || there.hasErased {
		return nil, err
	}
	return &Sides{rowset.Net(here.rows), rowset.Net(there.rows)}, nil
}

func pathBetweenIDs(h *branch.History, from, to objectstore.Hash) (p path, ok bool, err error) {
	first, err := h.Read(from)
	if err != nil {
		return p, false, err
	}
	last, err := h.Read(to)
	if err != nil {
		return p, false, err
	}
	return pathBetween(h, first, last)
}

// Walk calls fn for each row that a side has changed, in key order. A value is nil if the row does not exist.
func (s *Sides) Walk(fn func(key, base, ours, theirs []byte) error) error {
	ours, theirs := s.ours, s.theirs
	for len(ours) > 0 || len(theirs) > 0 {
		var err error
		switch order := compareFirst(ours, theirs); {
		case order < 0:
			err = fn(ours[0].Key, ours[0].Old, ours[0].New, ours[0].Old)
			ours = ours[1:]
		case order > 0:
			err = fn(theirs[0].Key, theirs[0].Old, theirs[0].Old, theirs[0].New)
			theirs = theirs[1:]
		default:
			err = fn(ours[0].Key, ours[0].Old, ours[0].New, theirs[0].New)
			ours, theirs = ours[1:], theirs[1:]
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// compareFirst compares the first keys of two lists. An empty list comes last.
func compareFirst(a, b []rowset.Change) int {
	switch {
	case len(a) == 0:
		return 1
	case len(b) == 0:
		return -1
	}
	return bytes.Compare(a[0].Key, b[0].Key)
}
