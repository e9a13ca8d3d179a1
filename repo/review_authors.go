package repo

import (
	"cmp"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Nobody may review their own changes. This file finds out whose changes a merge brings.

// authorsOf returns the accounts that have made the changes which a merge of a source would bring.
//
// A source repeats changes of the target, for example after it has merged the target. A repetition can give other rows than the original,
// so it needs a review too. If one of the source's authors has made it, it gets the review of their work, and the signer of the original
// remains free to give that review. Otherwise that signer is an author.
func (d *draft) authorsOf(kind branch.MergeKind, source objectstore.Hash) ([]objectstore.Account, error) {
	signed, err := d.signedOnlyIn(source)
	if err != nil {
		return nil, err
	}

	offered := slices.Collect(maps.Keys(signed))
	replays := kind == branch.Automatic
	if replays {
		candidates, err := merge.Candidates(d.r.ledger.History(), source, d.Parent().ID)
		if err != nil {
			return nil, err
		}
		offered = slicesx.Map(candidates, func(c merge.Candidate) objectstore.Hash { return c.Transaction.ID() })
	}

	target := d.r.ledger.PastOf(d.Parent().ID)
	isAuthor := map[objectstore.Account]bool{}
	hasOthers := func(accounts []objectstore.Account) bool {
		return slices.ContainsFunc(accounts, func(account objectstore.Account) bool { return !isAuthor[account] })
	}
	repeatedBy := map[objectstore.Hash][]objectstore.Account{}
	for _, id := range offered {
		accounts := signed.accountsBehind(id)
		if !hasOthers(accounts) {
			continue
		}
		repeaters, isRepetition, err := signed.repeatersOf(id, target, replays)
		if err != nil {
			return nil, err
		}
		if isRepetition {
			repeatedBy[id] = repeaters
		} else {
			maps.Copy(isAuthor, slicesx.Set(accounts))
		}
	}

	authors := slices.Collect(maps.Keys(isAuthor))
	for id, repeaters := range repeatedBy {
		if hasOthers(repeaters) {
			authors = append(authors, signed.accountsBehind(id)...)
		}
	}
	slices.Sort(authors)
	return slices.Compact(authors), nil
}

// authorship says who stands behind a transaction.
type authorship struct {
	account  objectstore.Account  // it is an author in any case, because every account can give itself the keys of a team
	admin    objectstore.Account  // who has signed it for the team, or ""
	original sqlcontract.Original // zero if it restates no transaction

	// ranBy has the accounts that have put it into a block of another branch than the target. The target's own former blocks, such as
	// those that a restored host has lost, need no second review.
	ranBy []objectstore.Account
}

// authorships has the authorship of each transaction of a source, by its id.
type authorships map[objectstore.Hash]authorship

// accountsBehind returns the authors of one transaction.
//
// That a transaction restates another one is only a claim of its signer. So the signer is an author too, unless the source has the original.
func (signed authorships) accountsBehind(id objectstore.Hash) []objectstore.Account {
	t := signed[id]
	if _, hasOriginal := signed[t.original.Transaction]; hasOriginal {
		return signed.accountsBehind(t.original.Transaction)
	}
	accounts := []objectstore.Account{t.account, t.admin, t.original.Account}
	return slices.DeleteFunc(accounts, func(account objectstore.Account) bool { return account == "" })
}

// repeatersOf tells whether a transaction repeats a change that the target has, and returns the accounts that have run it again or have
// restated it. A merge that replays skips the target's own transactions, so there nobody has run them again.
func (signed authorships) repeatersOf(id objectstore.Hash, target *merge.Past, replays bool) (_ []objectstore.Account, isRepetition bool, _ error) {
	t := signed[id]
	hasArrived, err := target.Counts(id)
	switch {
	case err != nil:
		return nil, false, err
	case hasArrived && replays:
		return nil, true, nil
	case hasArrived:
		return t.ranBy, true, nil
	}

	if _, hasOriginal := signed[t.original.Transaction]; !hasOriginal {
		return nil, false, nil
	}
	repeaters, isRepetition, err := signed.repeatersOf(t.original.Transaction, target, replays)
	return append(slices.Clip(repeaters), cmp.Or(t.admin, t.account)), isRepetition, err
}

// signedOnlyIn reads the blocks that a source has and the draft lacks.
func (d *draft) signedOnlyIn(source objectstore.Hash) (authorships, error) {
	l := d.r.ledger
	blocks, err := l.History().Only(source, d.Parent().ID)
	if err != nil {
		return nil, err
	}

	signed := authorships{}
	for _, id := range blocks {
		b, err := l.History().Read(id)
		if err != nil {
			return nil, err
		}
		bodies, _, err := l.Bodies(b)
		if err != nil {
			return nil, err
		}
		merger, err := mergerOf(l, b)
		if err != nil {
			return nil, err
		}

		for _, t := range bodies {
			admin, err := l.SignedForTeam(b, t)
			if err != nil {
				return nil, err
			}
			original, _ := t.Header.Restates()
			ranBy := signed[t.Id].ranBy
			if b.Branch != d.record.ID {
				ranBy = append(ranBy, cmp.Or(merger, t.Header.Account))
			}
			signed[t.Id] = authorship{account: t.Header.Account, admin: admin, original: original, ranBy: ranBy}
		}
	}
	return signed, nil
}

// mergerOf returns the account that has decided the merge or the cherry-pick of a block. It returns "" for an ordinary block.
func mergerOf(l *ledger.Ledger, b branch.Block) (objectstore.Account, error) {
	if b.MergeRecord.IsZero() {
		return "", nil
	}
	record, err := branch.ReadMergeRecord(l.Store(), b.MergeRecord)
	if err != nil {
		return "", err
	}
	if len(record.Request) == 0 {
		return b.Producer, nil
	}

	state, err := l.DD().At(b.Directory)
	if err != nil {
		return "", err
	}
	asked, err := request.VerifyMerging(state, record.Request, record.RequestSeal)
	return asked.Account, err
}
