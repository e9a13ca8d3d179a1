package ledger

import (
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// CallText formats a call for people. The arguments are in the order of the action if a is known,
// and otherwise in the order of their names.
func CallText(contract, action string, a *sqlcontract.Action, args map[string]any) string {
	if action == sqlcontract.RowChanges {
		return contract + ": row changes" + rowsText(args)
	}
	if sqlcontract.IsTyped(action) {
		return contract + ": " + typedText(action, args)
	}
	var names []string
	if a != nil {
		for _, p := range a.Params {
			if _, ok := args[p.Name]; ok {
				names = append(names, p.Name)
			}
		}
	}
	if len(names) != len(args) {
		names = slices.Sorted(maps.Keys(args))
	}
	parts := slicesx.Map(names, func(n string) string { return n + "=" + cellText(args[n]) })
	return contract + "." + action + "(" + strings.Join(parts, ", ") + ")"
}

// ActionName returns the name of the called action: shop.sell, or for typed statements shop: UPDATE item …
func ActionName(contract, action string) string {
	if sqlcontract.IsTyped(action) {
		return CallText(contract, action, nil, nil)
	}
	return contract + "." + action
}

// SignedRows counts the row changes in the arguments of a transaction. The layout of table files counts only if nothing else has changed.
func SignedRows(args map[string]any) int {
	_, rows := signedTables(args)
	return rows
}

func signedTables(args map[string]any) (tables []rowset.Table, rows int) {
	data, _ := args[sqlcontract.RowsArg].([]byte)
	tables, counts, err := rowset.Outline(data)
	if err != nil { // the receipt says what is wrong
		return nil, 0
	}
	if len(tables) > 1 {
		tables = slices.DeleteFunc(tables, func(t rowset.Table) bool { return t.Name == plaindb.LayoutTable })
	}
	return tables, slicesx.Sum(tables, func(t rowset.Table) int { return counts[t.Name] })
}

// rowsText names the tables of signed row changes, and counts the rows. It returns "" if there are none.
func rowsText(args map[string]any) string {
	tables, rows := signedTables(args)
	if rows == 0 {
		return ""
	}
	if len(tables) > 3 {
		return fmt.Sprintf(" in %d tables (rows: %d)", len(tables), rows)
	}
	names := slicesx.Map(tables, func(t rowset.Table) string { return cellText(t.Name) })
	return fmt.Sprintf(" in %s (rows: %d)", strings.Join(names, ", "), rows)
}

// typedText formats typed statements in one line, with their values.
func typedText(text string, args map[string]any) string {
	const most = 300
	line := strings.Map(func(c rune) rune {
		if !unicode.IsPrint(c) {
			return ' ' // text of a ledger must not contain control characters for the terminal
		}
		return c
	}, sqlcontract.WithValues(strings.TrimSuffix(text, ";"), args))
	if r := []rune(line); len(r) > most {
		line = string(r[:most]) + "…"
	}
	return line
}

// cellText formats a cell in one line and shortens long values.
func cellText(v any) string {
	const most = 40
	switch x := v.(type) {
	case string:
		if r := []rune(x); len(r) > most {
			x = string(r[:most]) + "…"
		}
		if strings.ContainsFunc(x, func(c rune) bool { return !unicode.IsPrint(c) }) {
			return strconv.Quote(x) // text of a ledger must not contain control characters for the terminal
		}
		return x
	case []byte:
		if len(x) > most/2 {
			return "0x" + hex.EncodeToString(x[:most/2]) + "…"
		}
	}
	return sqlvalue.CellText(v)
}

func DescribeContract(t *sqlcontract.Tree, name string, version, current int) (ContractInfo, error) {
	v, err := t.Version(name, version)
	if err != nil {
		return ContractInfo{}, err
	}
	owner, err := t.OwnerOf(name)
	return ContractInfo{Name: name, Version: version, Owner: owner, Author: v.Author, Created: v.Created, Code: v.Code, Origin: v.Origin, Current: version == current}, err
}

// Text formats the transaction in one line. at may be nil.
func (b Body) Text(at contracts) string {
	if b.Imported() {
		return "imported: " + b.text(at)
	}
	return b.text(at)
}

func (b Body) text(at contracts) string {
	if b.Header.Kind == sqlcontract.KindDeploy {
		if b.Args[sqlcontract.RowsArg] != nil {
			return b.Header.Contract + ": schema and row changes" + rowsText(b.Args)
		}
		if origin, ok := b.Args[sqlcontract.OriginArg].(string); ok {
			return "deploy " + b.Header.Contract + " from " + cellText(origin)
		}
		return "deploy " + b.Header.Contract
	}
	if b.Header.IsRevert() {
		return revertText(b)
	}
	if b.Header.Kind == sqlcontract.KindPatch {
		if choices, err := merge.ChoicesOf(b.Args); err == nil && b.Args != nil {
			return fmt.Sprintf("patch of a consistent merge (chosen: %d)", len(choices))
		}
		return "patch of a consistent merge"
	}
	var action *sqlcontract.Action
	isDeclared := b.Header.Action != sqlcontract.RowChanges && !sqlcontract.IsTyped(b.Header.Action)
	if at != nil && isDeclared { // only the order of its parameters needs the compiled contract
		if c, _, _, err := at.Contract(b.Header.Contract); err == nil {
			action = c.Action(b.Header.Action)
		}
	}
	return CallText(b.Header.Contract, b.Header.Action, action, b.Args)
}

// IsOfEarlierMerge reports whether a merge has excluded a transaction only because it is the result of an earlier merge.
func (b Body) IsOfEarlierMerge(receipt sqlcontract.Receipt) bool {
	return b.Header.OfMerge() && receipt.Code == merge.StaleCode && receipt.Said.Text == ""
}

func Summary(at contracts, b Body, receipt sqlcontract.Receipt) CallSummary {
	s := CallSummary{Transaction: b.Id, Text: b.Text(at), Account: b.Header.Account, Status: receipt.Status, Code: receipt.Code,
		Gas: receipt.Gas, Changed: receipt.Changed, Message: b.Header.Message(), Proposed: b.Header.ProposedTo() != ""}
	s.Restated, s.InPart = merge.Restated(receipt), merge.RestatedInPart(receipt)
	s.IsLost = merge.IsLost(b.Header, receipt)
	s.IsAction = callsAction(at, b.Header)
	if receipt.Status != sqlcontract.StatusOK {
		s.Reason = sqlcontract.Explain(receipt)
		if at != nil {
			if c, _, _, err := at.Contract(b.Header.Contract); err == nil { // otherwise the code has to suffice
				s.Reason = sqlcontract.ExplainCall(c, receipt, b.Header.Action)
			}
		}
	}
	if b.IsOfEarlierMerge(receipt) {
		s.Reason = "it is valid only in its own merge, and the work behind it is merged separately"
		s.IsOfEarlierMerge = true
	}
	return s
}

// callsAction tells whether a transaction calls a hand-written action. To be fast, it knows the actions of an import by their names.
func callsAction(at contracts, h sqlcontract.Header) bool {
	if h.Kind != sqlcontract.KindCall || h.HasRowChanges() || sqlcontract.IsTyped(h.Action) {
		return false
	}
	load, mayBeGenerated := importactions.LoadActionBeside(h.Action)
	if !mayBeGenerated || at == nil {
		return true
	}
	c, _, _, err := at.Contract(h.Contract)
	return err != nil || c.Action(load) == nil // the receipt says why there is no contract
}

func KindName(k sqlcontract.TransactionKind) string {
	switch k {
	case sqlcontract.KindCall:
		return "call"
	case sqlcontract.KindDeploy:
		return "deploy"
	}
	return "patch"
}

// NoTable returns the error for a table that a contract does not have. The error lists the tables
// of the contract.
func NoTable(c *sqlcontract.Contract, table string) error {
	next := "It has no tables."
	if len(c.Tables) > 0 {
		names := slicesx.Map(c.Tables, func(t *sqlcontract.Table) string { return t.Name })
		next = "Its tables: " + strings.Join(names, ", ")
	}
	return fault.New(fault.NoSuchEntry, next, "contract %s has no table %s", c.Name, table)
}

func revertText(b Body) string {
	text := "revert"
	if of := b.Header.TakenBack(); len(of) > 0 {
		text += " " + of[0].Short()
	}
	if rows, err := sqlcontract.PatchOf(b.Args); err == nil {
		text += fmt.Sprintf(" (rows: %d)", len(rows))
	}
	return text
}

// Failed turns the error of a check into a failed verification, and adds where it happened. A local failure or a clock
// difference (AG0508) only stops the verification.
func Failed(where string, err error) error {
	if fault.IsLocalFailure(err) || fault.Is(err, fault.ClockSkew) {
		return fmt.Errorf("verification stopped at %s: %w", where, err)
	}
	next := "Fetch the ledger again from somebody you trust. This replica was not changed."
	if f := fault.Of(err); f.Class() == fault.ClassVerification && f.Next != "" {
		next = f.Next
	} else if f != nil && f.ID == fault.KeyRevoked {
		next = "An admin can let a registered branch continue from its last valid block: aergo branch producer NAME WHO\n" +
			"Or merge the branch up to the last valid block, then delete it: aergo branch -D NAME"
	}
	return fault.New(fault.VerificationFailed, next, "verification failed at %s: %w", where, err)
}

// Rank returns 1 for true and 0 for false.
func Rank(first bool) int {
	if first {
		return 1
	}
	return 0
}
