package lineage

import (
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file defines the Side, which holds the caches of all other files, and reads the states and tables that they compare. A Side reads
// the target. The same code reads the source if the two are exchanged, see otherSide.

// A Side is what the target of a merge has done that the source has not seen. It reads the history only when it is asked.
type Side struct {
	Past   *history.Past
	Blocks *history.Blocks
	facts  *facts.Reader
	Source objectstore.Hash
	// Oldest is the first block of the source that brings an edit, or zero. Its author may have seen less of the target than Source has.
	Oldest objectstore.Hash
	isPick bool

	statements    map[string]bool                         // the texts of its ad-hoc statements; nil until they are read
	copies        columnLinks                             // the columns into which it has copied a column
	origins       columnLinks                             // cache of originsOnSource
	moves         *sideMoves                              // nil until they are read
	seenMoves     map[[2]objectstore.Hash]bool            // by a transaction and a block, whether that block has its change
	other         *Side                                   // cache of otherSide
	indexSearches int                                     // the number of rows about which mayHaveMoved has asked the index
	lastStates    map[objectstore.Hash][2]*prolly.Map     // the last result of States
	writes        map[objectstore.Hash]map[string][]Write // cache of WritesIn
	originals     map[objectstore.Hash]map[string][]Write // cache of WritesOfOriginals
	notReused     map[string]objectstore.Hash             // by state key, the last block for which IsReused was false
	hasUnseen     map[seenColumn]bool                     // cache of HasUnseenValues, and of HasEditedTable for an empty column
	lastCopies    map[copiedTable]tablerow.Counts         // cache of LastCopies
	declined      *bool                                   // the result of HasDeclined; nil until it is known
	settled       SettledRows                             // nil until it is read
	restated      map[objectstore.Hash]bool               // cache of restatedOnSource

	formerValues map[referredColumns]formerValues // cache of formerValuesOf
}

// NewSide returns the work of the target of past that the block source lacks. isPick tells that a cherry-pick takes from that block.
func NewSide(past *history.Past, blocks *history.Blocks, facts *facts.Reader, source objectstore.Hash, isPick bool) *Side {
	return &Side{
		Past: past, Blocks: blocks, facts: facts, Source: source, isPick: isPick,
		seenMoves: map[[2]objectstore.Hash]bool{},
		notReused: map[string]objectstore.Hash{}, formerValues: map[referredColumns]formerValues{}, hasUnseen: map[seenColumn]bool{},
	}
}

// States returns the last state of the target that the author of a block has seen, and the state of the target's head.
func (s *Side) States(block objectstore.Hash) (seen, head *prolly.Map, err error) {
	if known, ok := s.lastStates[block]; ok {
		return known[0], known[1], nil
	}
	target, err := s.Past.History.Read(s.Past.Target)
	if err != nil {
		return nil, nil, err
	}
	bases, err := s.Past.History.MergeBases(block, target.ID)
	if err != nil {
		return nil, nil, history.Lacking(err)
	}
	base := target
	if len(bases) > 0 {
		if base, err = s.Past.History.Read(bases[0]); err != nil {
			return nil, nil, err
		}
	}
	nodes := prolly.Shared(s.Past.Engine)
	seen, head = prolly.Load(nodes, base.State), prolly.Load(nodes, target.State)
	s.lastStates = map[objectstore.Hash][2]*prolly.Map{block: {seen, head}}
	return seen, head, nil
}

// Head returns the state of the target's head.
func (s *Side) Head() (*prolly.Map, error) {
	target, err := s.Past.History.Read(s.Past.Target)
	if err != nil {
		return nil, err
	}
	return prolly.Load(prolly.Shared(s.Past.Engine), target.State), nil
}

// HasRowAtHead tells whether the head of the target has a row under a state key.
func (s *Side) HasRowAtHead(key []byte) (bool, error) {
	head, err := s.Head()
	if err != nil {
		return false, err
	}
	_, exists, err := head.Hash(key)
	return exists, err
}

// TableAtHead returns a table as the head of the target has it, or nil.
func (s *Side) TableAtHead(contract, table string) (*sqlcontract.Table, error) {
	target, err := s.Past.History.Read(s.Past.Target)
	if err != nil {
		return nil, err
	}
	return s.Past.TableIn(target.State, contract, table)
}

// TableOnSource returns the table of a row as the head of the source has it, or nil.
func (s *Side) TableOnSource(row tablerow.Row) (*sqlcontract.Table, error) {
	source, err := s.Past.History.Read(s.Source)
	if err != nil {
		return nil, err
	}
	return s.Past.TableIn(source.State, row.Contract, row.Table.StoredAs())
}

// Against returns a reader of what a head has done that another block lacks, in the same ledger.
func (s *Side) Against(head, other objectstore.Hash) *Side {
	return NewSide(s.Past.SeenFrom(head), s.Blocks, s.facts, other, false)
}

// otherSide returns the reader of what the source has done that the target lacks.
func (s *Side) otherSide() *Side {
	if s.other == nil {
		s.other = s.Against(s.Source, s.Past.Target)
	}
	return s.other
}
