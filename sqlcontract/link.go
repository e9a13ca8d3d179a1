package sqlcontract

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/lightclient"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// A row of another ledger becomes an argument in two steps. aergo_link.head checks a block against the signers of the link, and
// stores the root of its state. A parameter ROW OF checks two paths under that root: the row, and the version of its contract.
// Every way into an action passes run.prove. Neither step trusts the account that brings the bytes.

// LinkContract is the system contract with the links to other ledgers.
const LinkContract = "aergo_link"

// Codes of transactions that a link refuses.
const (
	codeNoLink       = fault.NoLink                // text: the link, or link.contract.table
	codeFrozen       = fault.LinkFrozen            // text: the link, and why
	codeNotPublished = fault.LinkBlockNotPublished // text: why
	codeNoHead       = fault.LinkBlockUnknown      // text: the number of the block
	codeNotProven    = fault.LinkRowNotProven      // text: the parameter, and why
	codeOtherVersion = fault.LinkVersionChanged    // text: link.contract
	codeDayLimit     = fault.LinkDailyLimit        // text: link.contract.table
)

// PinsArgument gives the argument pins of aergo_link.add.
func PinsArgument(list []Pin) (string, error) {
	data, err := json.Marshal(list)
	return string(data), err
}

// link is a row of aergo_link.link.
type link struct {
	ledger, name, branch, signers, began string
	term, quorum, epoch, since           int64
}

// systemRow reads a row of a system table into pointers to int64, string, []byte or any. It leaves NULL cells as they are.
func (r *run) systemRow(key []byte, into ...any) (found bool, err error) {
	value, found, err := r.rowsOf()(key)
	if !found || err != nil {
		return false, err
	}
	r.meter.read(value)
	cells, err := wire.DecodeRow(value)
	ok := err == nil && len(cells) <= len(into)
	for i := 0; ok && i < len(cells); i++ {
		switch to := into[i].(type) {
		case *int64:
			*to, ok = cells[i].(int64)
		case *string:
			*to, ok = cells[i].(string)
		case *[]byte:
			*to, ok = cells[i].([]byte)
		case *any:
			*to = cells[i]
		}
	}
	if !ok {
		return false, errors.Join(fmt.Errorf("reading the row %x of a system table: it has other cells than its table", key), err)
	}
	return true, nil
}

// systemKey gives the key of a row of a system table. It cannot fail for names, hashes and numbers.
func systemKey(contract, table string, pk ...any) []byte {
	key, _ := wire.AppendKey(statetable.TablePrefix(contract, table), pk...)
	return key
}

// link gives the link to a ledger, unless the link is frozen.
func (r *run) link(ledger objectstore.Hash) (link, error) {
	l := link{ledger: ledger.String()}
	var frozen any
	found, err := r.systemRow(systemKey(LinkContract, "link", l.ledger), &l.name, &l.branch, &l.term, &l.signers, &l.quorum, &l.epoch, &l.since, &l.began, &frozen)
	switch {
	case err != nil:
	case !found:
		err = fail(codeNoLink, "ledger "+l.ledger)
	case frozen != nil:
		err = fail(codeFrozen, l.name+", because "+plain(frozen))
	}
	return l, err
}

// guardLink checks the arguments of aergo_link that SQL cannot check, and returns the action to run.
func (r *run) guardLink(a *Action) (*Action, error) {
	switch r.called {
	case "add":
		if !ir.ValidName(r.args["name"].(string)) {
			return nil, fail(fault.ArgumentMismatch, "name")
		}
		_, err := r.hashArgument("ledger")
		if err == nil {
			_, err = r.hashArgument("branch")
		}
		return a, err
	case "head":
		return r.guardHead(a)
	}
	return a, nil
}

// hashArgument reads an id. It accepts one spelling, because the text is a key.
func (r *run) hashArgument(name string) (objectstore.Hash, error) {
	h, err := objectstore.ParseHash(r.args[name].(string))
	if err != nil || h.String() != r.args[name] {
		return h, fail(fault.ArgumentMismatch, name)
	}
	return h, nil
}

// guardHead checks that the signers of a link have published the block that the arguments describe.
func (r *run) guardHead(a *Action) (*Action, error) {
	ledger, err := r.hashArgument("ledger")
	if err != nil {
		return nil, err
	}
	l, err := r.link(ledger)
	if err != nil {
		return nil, err
	}
	branch, err := objectstore.ParseHash(l.branch)
	if err != nil {
		return nil, fmt.Errorf("reading the branch of link %s: %w", l.name, err)
	}
	proof := r.args["proof"].([]byte)
	if r.meter.add(uint64(len(proof)) * gasByteOfHead); r.meter.over() {
		return nil, fail(fault.OutOfGas, "")
	}

	terms := lightclient.Terms{
		Ledger:  ledger,
		Branch:  branch,
		Signers: strings.Split(l.signers, ","),
		Quorum:  l.quorum,
		Epoch:   l.epoch,
		Began:   l.began,
		Format1: r.block.hashesWork(),
	}
	isHandover := r.block.Engine >= lightclient.FollowingEngine && lightclient.IsHandover(proof)
	var b header.Block
	if isHandover {
		b, terms, err = terms.Follow(proof)
	} else {
		b, err = terms.Check(proof)
	}
	switch {
	case err != nil:
		return nil, fail(codeNotPublished, err.Error())
	case r.args["number"] != int64(b.Number) || r.args["time"] != b.Time || !SameCell(r.args["block"], b.ID[:]) || !SameCell(r.args["state"], b.State[:]):
		return nil, fail(codeNotPublished, "another block was published")
	case int64(b.Number) < l.since:
		return nil, fail(codeNotPublished, "it is older than the link")
	case isHandover:
		return r.withHandover(a, terms)
	}
	return a, nil
}

// prove checks the arguments of an action's parameters ROW OF and NO ROW OF, and sets the variables of their columns.
func (r *run) prove(a *Action) error {
	for _, p := range a.Params {
		if p.Of != nil {
			if err := r.proveRow(p); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *run) proveRow(p Param) error {
	o := p.Of
	data, _ := r.vars[p.Name].([]byte)
	unproven := func(why string) error { return fail(codeNotProven, p.Name+": "+why) }
	if r.meter.add(gasProvenRow + uint64(len(data))*gasByteOfPath); r.meter.over() {
		return fail(fault.OutOfGas, "")
	}
	row, err := lightclient.DecodeRow(data)
	if err != nil {
		return unproven(err.Error())
	}
	l, err := r.link(row.Ledger)
	if err != nil {
		return err
	}
	if o.Link != AnyLink && o.Link != l.name {
		return unproven("it belongs to " + l.name + ", not to " + o.Link)
	}
	name := l.name + "." + o.Contract + "." + o.Table
	pin := Pin{Table: o.Table}
	var defaults, block, state []byte
	var aDay any
	var time int64
	if found, err := r.systemRow(systemKey(LinkContract, "pin", l.ledger, o.Contract, o.Table), &pin.Version, &pin.Code, &pin.Columns, &pin.Keys, &defaults, &pin.Counts, &aDay); err != nil {
		return err
	} else if !found {
		return fail(codeNoLink, name)
	}
	if found, err := r.systemRow(systemKey(LinkContract, "head", l.ledger, l.term, int64(row.Number)), &block, &state, &time); err != nil {
		return err
	} else if !found || len(state) != objectstore.HashSize {
		return fail(codeNoHead, fmt.Sprint(row.Number, " of ", l.name))
	}

	root := objectstore.Hash(state)
	version, err1 := r.provenVersion(root, o.Contract, row.Contract)
	value, present, err2 := row.Row.Verify(root, row.Key)
	key, ofTable := bytes.CutPrefix(row.Key, statetable.TablePrefix(o.Contract, o.Table))
	switch {
	case !ofTable:
		return unproven("it belongs to another table")
	case err1 != nil || err2 != nil:
		return unproven("its path does not lead to the state of the block")
	case present && o.Absent:
		return unproven("the row exists")
	case !present && !o.Absent:
		return unproven("the row does not exist")
	case version != pin.Version:
		return fail(codeOtherVersion, l.name+"."+o.Contract)
	}
	t := pin.Layout()
	cells, ok := provenCells(t, key, value, defaults, present)
	if !ok || r.block.hashesWork() && newCells(cells...) {
		return unproven("it does not fit the columns of its table")
	}
	for _, column := range ir.ColumnsRead(o) {
		i := ir.ColumnIndex(t, column)
		if i < 0 || i >= len(cells) {
			return unproven("it has no column " + column)
		}
		r.vars[p.Name+"$"+column] = cells[i]
	}
	r.vars[p.Name+"$$ledger"], r.vars[p.Name+"$$height"], r.vars[p.Name+"$$time"] = l.ledger, int64(row.Number), time
	if r.header == nil { // without a transaction nothing is written; inside one, a READONLY action counts, too
		return nil
	}
	limit, limited := aDay.(int64)
	var weight int64
	if limited && present {
		if weight, ok = weightOf(t, cells, pin.Counts); !ok {
			return fail(codeDayLimit, name)
		}
	}
	return r.countTaken(systemKey(systemTaken, "taken", l.ledger, o.Contract, o.Table, r.contract.contract.Name), name, weight, limit)
}

// activeVersion is a verified proof of the version of a contract in a state of another ledger.
type activeVersion struct {
	root     objectstore.Hash
	contract string
	proof    []byte
	version  int64
}

// provenVersion verifies which version of a contract a state has. The session remembers the last proof, because the claims of a
// block mostly share it. Gas does not depend on that.
func (r *run) provenVersion(root objectstore.Hash, contract string, proof []byte) (int64, error) {
	if r.s != nil {
		if last := r.s.provenActive; last.root == root && last.contract == contract && bytes.Equal(last.proof, proof) {
			return last.version, nil
		}
	}
	path, err := prolly.DecodeProof(proof)
	if err != nil {
		return 0, err
	}
	value, _, err := path.Verify(root, systemKey(systemContract, "current", contract))
	if err != nil {
		return 0, err
	}
	is, err := decodeCurrent(value)
	if err == nil && r.block.Engine < 2 && path.Paths[0].Format() != prolly.Format1 {
		err = errors.New("engine 1 knows only state format 1")
	}
	if err == nil && r.s != nil {
		r.s.provenActive = activeVersion{root, contract, proof, is.version}
	}
	return is.version, err
}

// provenCells decodes the key of a row and, if the row is present, its value. It refuses cells of other types than their
// columns: every table lacks the key 5 if its keys are texts, and SQLite would take that for the absence of '5'.
func provenCells(t *Table, key, value, defaults []byte, present bool) ([]any, bool) {
	cells, err := wire.DecodeKey(key)
	if err != nil || len(cells) != len(t.Key) {
		return nil, false
	}
	if again, err := wire.AppendKey(nil, cells...); err != nil || !bytes.Equal(again, key) {
		return nil, false
	}
	if present {
		stored, err1 := wire.DecodeRow(value)
		rest, err2 := wire.DecodeRow(defaults)
		if err1 != nil || err2 != nil || len(stored) > len(rest) || len(rest) != len(t.Values) {
			return nil, false
		}
		cells = slices.Concat(cells, stored, rest[len(stored):])
	}
	for i, v := range cells {
		if !t.Columns[i].Takes(v) {
			return nil, false
		}
	}
	return cells, true
}

// weightOf gives what a row counts towards the limit of a day. ok is false if that is no number, or is below 0.
func weightOf(t *Table, cells []any, counts string) (weight int64, ok bool) {
	if counts == "" {
		return 1, true
	}
	if i := ir.ColumnIndex(t, counts); i >= 0 {
		weight, ok = cells[i].(int64)
	}
	return weight, ok && weight >= 0
}

// countTaken updates a row of aergo_taken. Each contract has the limit for itself: otherwise any writer could use it up, with a
// contract that takes one row again and again.
func (r *run) countTaken(key []byte, name string, weight, limit int64) error {
	var last, used int64
	var trail []byte
	if _, err := r.systemRow(key, &last, &used, &trail); err != nil {
		return err
	}
	today := day(r.readBlock().Time)
	if last != today {
		used = 0
	}
	if weight > 0 && weight > limit-used {
		return fail(codeDayLimit, name)
	}
	next := sha256.Sum256(slices.Concat(trail, r.txid[:]))
	value, err := wire.AppendRow(nil, []any{today, used + weight, next[:]})
	if err != nil {
		return err
	}
	r.meter.add(gasRowWritten)
	return r.s.put(key, value)
}

// SameTaken tells whether the same transactions have taken rows of other ledgers in two states.
func (e *Engine) SameTaken(a, b objectstore.Hash) (bool, error) {
	differs := errors.New("the trails differ")
	prefix := statetable.ContractPrefix(systemTaken)
	err := prolly.Diff(prolly.Load(e.nodes, a), prolly.Load(e.nodes, b), prefix, wire.KeyPrefixEnd(prefix), func(_, old, new []byte) error {
		if len(old) < sha256.Size || !bytes.HasSuffix(new, old[len(old)-sha256.Size:]) { // a row ends with its trail
			return differs
		}
		return nil
	})
	if errors.Is(err, differs) {
		return false, nil
	}
	return err == nil, err
}
