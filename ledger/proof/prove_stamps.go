package proof

import (
	"cmp"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/ledger/proof/internal/check"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/ledger/stampbook"
	"github.com/aergo-git/aergo-git/objectstore"
)

// addStamps quotes the earliest stamps of what the proof is about, from at most so many witnesses.
func (p *shortProver) addStamps(witnesses int) error {
	if stamped, err := p.hasStamps(); err != nil || !stamped {
		return err
	}
	if row := p.file.Row; row != nil && row.Path.Present {
		if err := p.stampRow(row, witnesses); err != nil || p.file.Stamps != nil {
			return err
		}
	}
	first, err := p.entry(p.head, p.block)
	if err != nil {
		return err
	}
	stamps, err := p.covering(first.ID, witnesses)
	if err != nil {
		return err
	}
	return p.quote(stamps)
}

// covering returns the earliest stamps since a block, from at most so many witnesses.
func (p *shortProver) covering(block objectstore.Hash, witnesses int) ([]stamp.Stamp, error) {
	stamps, err := stampbook.Covering(p.ledger, block, p.head.ID)
	return stamps[:min(len(stamps), witnesses)], err
}

func (p *shortProver) hasStamps() (bool, error) {
	if p.access.Restricts(stampbook.Contract) {
		return false, nil
	}
	genesis, err := p.ledger.History().AtNumber(p.head.ID, 0)
	if err != nil {
		return false, err
	}
	stamps, err := p.covering(genesis, 1)
	return len(stamps) > 0, err
}

// quote adds stamps, and the headers of their blocks. Those below the proven block are in file.Earlier.
func (p *shortProver) quote(stamps []stamp.Stamp) error {
	for _, s := range stamps {
		data, err := s.Encode()
		if err != nil {
			return err
		}
		if shown, err := p.show(s.Block); err != nil {
			return err
		} else if shown || p.file.Earlier != nil {
			p.file.Stamps = append(p.file.Stamps, data)
		}
	}
	return nil
}

// stampRow quotes the first stamps since the row was written. If its columns have changed since, it quotes those since the last
// deploy. A head never has a stamp of itself, so without this no present row would have one.
func (p *shortProver) stampRow(proof *rowproof.Proof, witnesses int) error {
	row, err1 := proof.Verify(p.block.Header)
	deployed, err2 := rowproof.CurrentKey(row.Contract)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	for _, key := range [][]byte{proof.Key, deployed} {
		since := p.block.ID
		err := p.ledger.History().Changed(p.ledger.Store().ScanIndex, since, key, false, func(b branch.Block) (bool, error) {
			since = b.ID
			return false, nil
		})
		if err != nil {
			return unlessGone(err)
		}
		stamps, err := p.covering(since, witnesses)
		if err != nil || len(stamps) == 0 || stamps[0].Number >= p.block.Number {
			return err
		}
		if p.file.Earlier, err = p.earlierRow(row, stamps); unlessGone(err) != nil {
			return err
		} else if p.file.Earlier != nil {
			return p.quote(stamps)
		}
	}
	return nil
}

// earlierRow proves the row in the block of the first stamp, by way of the other stamps. It returns nil if the row was different then.
func (p *shortProver) earlierRow(row rowproof.Row, stamps []stamp.Stamp) (*check.EarlierRow, error) {
	below := shortProver{ledger: p.ledger, block: p.block}
	for _, s := range slices.Backward(stamps) {
		b, err := p.ledger.History().Read(s.Block)
		if err != nil || b.Engine == 1 {
			return nil, err
		}
		if b.Number < below.block.Number {
			if err := below.descend(below.block, b); err != nil {
				return nil, err
			}
			below.block = b
		}
	}
	then, err := shortRow(p.ledger, below.block, row.Contract, row.Table, row.Key)
	if err != nil {
		return nil, err
	}
	then.Path.Value = nil
	earlier := &check.EarlierRow{Steps: below.file.Steps, Row: *then}
	if !earlier.Shows(below.block, row, p.file.Row.Path.Value) {
		return nil, nil
	}
	return earlier, nil
}

// unlessGone drops an error which says that this replica lacks an old state, or that the state lacks the table. A proof is valid
// without its optional parts.
func unlessGone(err error) error {
	if errors.Is(err, objectstore.ErrNotFound) || fault.Is(err, branch.ShallowCode) || fault.Of(err).Class() == fault.ClassOf(fault.NoSuchEntry) {
		return nil
	}
	return err
}
