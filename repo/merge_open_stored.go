package repo

import (
	"reflect"

	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/conflictfile"
)

// storedConflicts is the content of a conflictCache.
type storedConflicts struct {
	Input   objectstore.Hash // see conflictCache.inputOf
	Time    int64            // of the plan, in ms since 1970
	Choices []merge.Choice   // with which it was made

	Kind, ByCellBecause          string
	Source, Target, Unacceptable objectstore.Hash
	IsPlanned, HasTouched        bool
	Conflicts                    []storedConflict
	SideEffects                  []SideEffect
	EffectCauses                 []effectCause

	Details []byte // see detailsOf; nil if nobody has asked for them
}

// A storedConflict adds the unexported fields of a conflict.
type storedConflict struct {
	_            struct{} `cbor:",toarray"`
	Exported     Conflict // without Rows
	Rows         []storedConflict
	Numbered     bool
	Renumbers    bool
	Swapped      bool
	Key, Rival   []byte
	Type         string
	Place        int
	Involved     [][]byte
	Narrowed     map[merge.Side][]merge.Choice
	Independence independence
}

func newStoredConflicts(res MergeResult) storedConflicts {
	return storedConflicts{
		Kind: res.Kind, ByCellBecause: res.ByCellBecause, Source: res.Source, Target: res.Target, Unacceptable: res.unacceptable,
		IsPlanned: res.planned, HasTouched: len(res.touched) > 0,
		Conflicts: toStored(res.Conflicts), SideEffects: res.SideEffects, EffectCauses: res.effectCauses,
	}
}

// addTo is the inverse of newStoredConflicts.
func (s storedConflicts) addTo(res *MergeResult) {
	res.Kind, res.ByCellBecause, res.planned = s.Kind, s.ByCellBecause, s.IsPlanned
	res.Source, res.Target, res.unacceptable = s.Source, s.Target, s.Unacceptable
	res.Conflicts, res.SideEffects, res.effectCauses = fromStored(s.Conflicts), s.SideEffects, s.EffectCauses
}

func toStored(conflicts []Conflict) (list []storedConflict) {
	for _, c := range conflicts {
		rows := toStored(c.Rows)
		c.Rows = nil
		list = append(list, storedConflict{
			Exported: c, Rows: rows, Numbered: c.numbered, Renumbers: c.renumbers, Swapped: c.swapped,
			Key: c.key, Rival: c.rival, Type: c.typ, Place: c.place, Involved: c.involved, Narrowed: c.narrowed, Independence: c.independence,
		})
	}
	return list
}

func fromStored(list []storedConflict) []Conflict {
	if list == nil {
		return nil
	}
	conflicts := make([]Conflict, len(list))
	for i, s := range list {
		c := s.Exported
		c.Rows, c.numbered, c.renumbers, c.swapped = fromStored(s.Rows), s.Numbered, s.Renumbers, s.Swapped
		c.key, c.rival, c.typ, c.place = s.Key, s.Rival, s.Type, s.Place
		c.involved, c.narrowed, c.independence = s.Involved, s.Narrowed, s.Independence
		conflicts[i] = c
	}
	return conflicts
}

// detailsOf encodes the other exported fields of a result, such as its verdicts. It returns nil if they cannot be stored exactly.
func detailsOf(res MergeResult) []byte {
	const maxRows = 100_000 // more would not fit a file, and would only cost memory
	if len(res.Changes) > maxRows {
		return nil
	}
	res.Conflicts, res.SideEffects = nil, nil

	var exported MergeResult
	from, to := reflect.ValueOf(res), reflect.ValueOf(&exported).Elem()
	for i := range to.NumField() {
		if to.Field(i).CanSet() {
			to.Field(i).Set(from.Field(i))
		}
	}
	return conflictfile.EncodeExactly(exported)
}
