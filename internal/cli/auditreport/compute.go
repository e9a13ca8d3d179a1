package auditreport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Compute reads a report from a ledger. key is the public key that signs it. l may be nil if the verification has failed.
//
// The report's own recipe also lists the blocks that this replica lacks.
func Compute(ctx context.Context, l *ledger.Ledger, recipe Recipe, key []byte) (*Report, error) {
	r := &Report{Recipe: recipe, lists: newLists()}
	if !recipe.Ledger.IsZero() {
		r.fact("Ledger", recipe.Ledger.String())
	}
	if recipe.Claims.Outcome != outcomeFailed {
		c := &collector{Report: r, ctx: ctx, l: l, accounts: map[objectstore.Account]*account{}, line: reader{l: l}, source: reader{l: l}}
		if err := errors.Join(c.collect(key), c.line.close(), c.source.close()); err != nil {
			return nil, err
		}
	}
	r.fact("Signing key", sign.Fingerprint(key))
	r.fact("Verified", timeText(recipe.Claims.Time)+" with aergo-git "+recipe.Claims.Program)
	r.NotProven = append(r.NotProven, recipe.Claims.NotProven...)
	return r, nil
}

func (r *Report) fact(name, text string) { r.Facts = append(r.Facts, [2]string{name, text}) }

// collector fills in a Report.
type collector struct {
	*Report
	ctx          context.Context
	l            *ledger.Ledger
	directory    dd.State // at Recipe.Directory
	names        map[objectstore.Account]string
	erasedIDs    map[objectstore.Hash]bool
	accounts     map[objectstore.Account]*account // all that the report names
	named        []objectstore.Account            // those that the present block has added
	line, source reader                           // of the period's blocks, and of merged blocks
}

type account struct{ transactions, refused int64 }

func (c *collector) collect(key []byte) error {
	if err := c.readDirectory(); err != nil {
		return err
	}
	ids, err := c.Period.blocks(c.ctx, c.l)
	if err != nil {
		return err
	}
	lacking := c.Recipe
	c.Unread, c.Sourceless = nil, nil
	for _, id := range ids {
		b, err := c.l.History().Read(id)
		if err := cmp.Or(err, c.ctx.Err()); err != nil {
			return err
		}
		if len(b.Parents) > 1 {
			err = c.unlessLacking(b, lacking.Sourceless, &c.Sourceless, c.addSource)
		}
		if err == nil && len(b.Parents) > 0 {
			err = c.unlessLacking(b, lacking.Unread, &c.Unread, c.addBlock)
		}
		if err != nil {
			return fmt.Errorf("block #%d: %w", b.Number, err)
		}
	}
	slices.SortStableFunc(c.rights.Rows, func(a, b []any) int { return a[0].(time.Time).Compare(b[0].(time.Time)) })
	for _, id := range slices.Sorted(maps.Keys(c.accounts)) {
		c.signers.add(c.names[id], string(id), c.accounts[id].transactions, c.accounts[id].refused)
	}
	if err := c.addStamps(c.Period.Number + 1 - branch.Number(len(ids))); err != nil {
		return err
	}
	c.addLimits()
	return c.addFacts(key, ids)
}

// unlessLacking adds all that add finds in a block, or else adds the block to gaps: if it is in skip, or if this replica lacks data.
func (c *collector) unlessLacking(b branch.Block, skip spans, gaps *spans, add func(branch.Block) error) error {
	if !skip.has(b.Number) {
		before := *c.Report
		c.named = c.named[:0]
		if err := add(b); !fault.Is(err, branch.ShallowCode) {
			return err
		}
		*c.Report = before
		for _, id := range c.named {
			delete(c.accounts, id)
		}
	}
	gaps.add(b.Number)
	return nil
}

// addBlock adds a block of the period.
func (c *collector) addBlock(header branch.Block) error {
	b, err := c.line.read(header)
	if err != nil {
		return err
	}
	route := ""
	if !b.MergeRecord.IsZero() {
		route = "Executed again by " + mergeName(b.record.Kind) + " " + b.ID.Short() + "."
		if err := c.addMerge(header, b); err != nil {
			return err
		}
	}
	for i := range b.txs {
		if i == len(b.record.Verdicts) {
			route = ""
		}
		if err := errors.Join(c.addChange(header, b, i, route), c.addDeploy(b, i), c.addRights(b, i)); err != nil {
			return err
		}
	}
	for i, t := range b.txs {
		a := c.account(t.Header.Account)
		if a.transactions++; b.receipts[i].Status != sqlcontract.StatusOK {
			a.refused++
		}
	}
	return nil
}

func (c *collector) account(id objectstore.Account) *account {
	if c.accounts[id] == nil {
		c.accounts[id], c.named = &account{}, append(c.named, id)
	}
	return c.accounts[id]
}

// who returns the name of an account in the directory, or else the account.
func (c *collector) who(id objectstore.Account) string {
	c.account(id)
	return cmp.Or(c.names[id], string(id))
}

// missing notes that the arguments of a transaction or the value of a row are not here.
func (c *collector) missing(id objectstore.Hash) { c.erasedLater = c.erasedLater || !c.erasedIDs[id] }

func (c *collector) addFacts(key []byte, blocks []objectstore.Hash) error {
	descriptor, err := sign.KeyDescriptor(key)
	if err != nil {
		return err
	}
	signer, _, err1 := c.directory.Signer(descriptor.Bytes())
	name, err2 := c.branchName(c.Period.Branch)
	inFull := func(id objectstore.Account) string { return strings.TrimSpace(c.names[id] + " " + string(id)) }
	c.Signer, c.Scope = inFull(signer), fmt.Sprintf("%s: %s of %s.", c.Period, human.Plural(len(blocks), "block"), name)
	c.fact("Owner", inFull(c.directory.Owner()))
	if len(blocks) > 0 {
		err = c.addBlockFact("First block", blocks[0])
	}
	err = cmp.Or(err, c.addBlockFact("Last block", c.Period.Last))
	c.fact("Directory block", fmt.Sprintf("#%d %s", c.directory.Block().Number, c.Directory))
	c.fact("Report signed by", c.Signer)
	return errors.Join(err, err1, err2)
}

func (c *collector) addBlockFact(name string, id objectstore.Hash) error {
	b, err := c.l.History().Read(id)
	c.fact(name, fmt.Sprintf("#%d %s, %s", b.Number, id, timeText(b.Time)))
	return err
}

func (c *collector) addLimits() {
	if len(c.Unread) > 0 {
		c.Gaps = append(c.Gaps, fmt.Sprintf("The report omits these blocks, whose content the signer's replica lacked: %s.", c.Unread))
	}
	if len(c.Sourceless) > 0 {
		c.Gaps = append(c.Gaps, fmt.Sprintf("The report omits what happened on the source of these merges, which the signer's replica lacked: %s.", c.Sourceless))
	}
	if c.Stamps.IsZero() {
		c.Gaps = append(c.Gaps, "The report omits the stamps, which the signer's replica lacked.")
	}
	c.NotProven = []string{
		"That the signer's replica was up to date. Check this report in a clone from another source.",
		"When a block was made, and so to which period it belongs. Its producer chooses the time; only a stamp limits it.",
		notProvenOutside,
		"That the actions of the contracts do what they should. Their calls are not listed, and neither are refused transactions or branches that were not merged.",
	}
	if len(c.l.Origins()) > 0 {
		c.NotProven = append(c.NotProven, "Rights and erasures in the ledger from which this private branch began. They are not listed.")
	}
	c.NotProven = append(c.NotProven, c.Gaps...)
}
