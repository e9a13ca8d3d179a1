package auditreport

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// readDirectory reads the names as of Recipe.Directory, and adds the period's operations.
func (c *collector) readDirectory() (err error) {
	if c.directory, err = c.l.DD().At(c.Directory); err != nil {
		return err
	}
	identities, err1 := c.directory.Identities()
	erasedIDs, err2 := c.directory.ErasedIDs()
	first, err3 := c.directoryAfter(c.Period.After)
	end, err4 := c.directoryAfter(c.Period.Last)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return err
	}
	c.erasedIDs, c.names = slicesx.Set(erasedIDs), map[objectstore.Account]string{}
	for _, i := range identities {
		if c.names[i.Account], _, err = c.directory.NameOf(i.Account); err != nil {
			return err
		}
	}
	err = c.l.DirectoryLog(c.ctx, first, func(e dd.Entry) error {
		if e.Number > c.directory.Block().Number || e.Time.UnixMilli() < c.Period.Since {
			return nil
		}
		within := c.Period.Open || e.Number < end
		if c.Period.Until != 0 {
			within = e.Time.UnixMilli() <= c.Period.Until
		}
		c.addOperation(e, within)
		return nil
	})
	slices.Reverse(c.rights.Rows)
	slices.Reverse(c.erasures.Rows)
	return err
}

// directoryAfter returns the number of the first directory block that a block did not know. It is 0 for no block, and for one of an origin.
func (c *collector) directoryAfter(id objectstore.Hash) (uint64, error) {
	if id.IsZero() {
		return 0, nil
	}
	b, err := c.l.History().Read(id)
	if err != nil || b.Ledger != c.Ledger {
		return 0, err
	}
	known, err := c.l.DD().Block(b.Directory)
	return known.Number + 1, err
}

// addOperation adds an operation of the directory that is within the period, or after it.
func (c *collector) addOperation(e dd.Entry, within bool) {
	list, place := &c.rights, fmt.Sprintf("directory #%d", e.Number)
	if _, erases := e.Change.(dd.Erase); erases {
		list = &c.erasures
	} else if !within {
		return
	}
	if !within {
		place += ", after the period"
	}
	lines := append([]string{e.Text(c.who)}, e.NewKeys()...)
	if p, ok := e.Change.(dd.ProtectBranch); ok && len(p.Council) > 0 {
		lines = append(lines, "validators "+strings.Join(slicesx.Map(p.Council, c.who), ", "))
	}
	list.add(e.Time, place, c.who(e.Account), strings.Join(lines, "\n"), e.Message, cmp.Or(e.ID, e.Block))
}

// branchName uses the directory alone, because other names are local.
func (c *collector) branchName(id branch.ID) (string, error) {
	if b, ok, err := c.directory.Branch(id); ok || err != nil {
		return "branch " + b.Name, err
	}
	if b, ok, err := c.directory.Deleted(id); ok || err != nil {
		return "deleted branch " + b.Name, err
	}
	return "unregistered branch " + id.Short(), nil
}

// addRights adds the roles in contracts and the links to other ledgers that a transaction has changed.
func (c *collector) addRights(b *block, position int) error {
	t := b.txs[position]
	add := func(what string) {
		c.rights.add(timeOf(b.Time), fmt.Sprintf("block #%d", b.Number), c.who(t.Header.Account), what, t.Header.Message(), t.Id)
	}
	for _, row := range b.changes[position] {
		contract, table, key, err := sqlcontract.RowKey(row.Key)
		switch {
		case err != nil:
			return err
		case contract == sqlcontract.LinkContract && table == "link":
			add(c.describe(t))
		case contract == "aergo_role" && len(key) == 3:
			format := "grant %s to %s in contract %s"
			if len(row.New) == 0 {
				format = "revoke %s from %s in contract %s"
			}
			add(fmt.Sprintf(format, key[1], c.who(objectstore.Account(sqlvalue.CellText(key[2]))), key[0]))
		}
	}
	return nil
}

// addDeploy adds the version of a contract that a transaction has deployed, if any.
func (c *collector) addDeploy(b *block, position int) error {
	d, ok, err := sqlcontract.DeploymentIn(b.changes[position])
	if !ok || err != nil {
		return err
	}
	var titles, sources [2]string
	for i, number := range []int{d.Before, d.After} {
		if titles[i] = "nothing"; number == 0 {
			continue
		}
		version, err := b.tree.Version(d.Contract, number)
		if err != nil {
			return err
		}
		titles[i], sources[i] = fmt.Sprintf("%s@%d", d.Contract, number), strings.ReplaceAll(version.Source, "\r\n", "\n")
	}
	t, diff := b.txs[position], sourceDiff(human.Diff(titles[0], sources[0], titles[1], sources[1]))
	c.contracts.add(timeOf(b.Time), int64(b.Number), c.who(t.Header.Account), d.Contract, int64(d.After), t.Header.Message(), t.Id, diff)
	return nil
}
