package rowproof_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
)

var blind = bytes.Repeat([]byte{7}, 32)

func hrKey(cells ...any) []byte { return must(wire.AppendKey(nil, append([]any{"hr"}, cells...)...)) }

// payroll returns a state with a role, the open table offer, and the salted table salary. Both have the rows 0 to 199.
func payroll() *prolly.Map {
	secret := must(rowproof.NewSecret(blind, hrKey("salary")))
	rows := []prolly.Edit{{Key: rowproof.SecretKey(hrKey("salary")), Value: secret}}
	for id := range int64(200) {
		cells := []any{fmt.Sprint("grade ", id), 1000 + id}
		key, commitment, err := secret.Commit(hrKey("salary", id), cells)
		value := must(wire.AppendRow(nil, cells))
		rows = append(rows, prolly.Edit{Key: key, Value: must(commitment, err)}, prolly.Edit{Key: hrKey("salary", id), Value: value}, prolly.Edit{Key: hrKey("offer", id), Value: value})
	}
	rows = append(rows, prolly.Edit{Key: roleKey, Value: must(wire.AppendRow(nil, nil))})
	return must(prolly.Load(nil, prolly.Format2.EmptyRoot()).Apply(rows))
}

var roleKey = must(wire.AppendKey(nil, "aergo_role", "role", "hr", "boss", "alice"))

func proveRedacted(state *prolly.Map, table string, id int64, shown ...bool) (header.Header, *rowproof.Redacted) {
	d := rowproof.Definition{Table: rowproof.Table{
		Contract: "hr", Name: table, StoredAs: table, Columns: []string{"id", "grade", "amount"}, Types: []string{"INTEGER", "TEXT", "INTEGER"},
		Key: 1, Defaults: must(wire.AppendRow(nil, []any{nil, nil})),
	}}
	var tables header.List
	d.Contract, d.InContract = list(d.Table)
	tables, d.InHeader = list(d.Contract)
	redacted, _, err := rowproof.Redact(state)
	extensions := wire.Extensions{
		header.DefinitionsKey:   must(wire.Marshal(tables)),
		header.RedactedStateKey: must(wire.Marshal(must(must(redacted, err).Root()))),
	}
	return header.Header{Engine: 2, Extensions: extensions}, must(rowproof.NewRedacted(state, d, hrKey(table, id), shown))
}

func verifyRedacted(h header.Header, data []byte) (rowproof.Row, error) {
	var p rowproof.Redacted
	if err := wire.Unmarshal(data, &p); err != nil {
		return rowproof.Row{}, err
	}
	return p.Verify(h)
}

func TestRedactedVector(t *testing.T) {
	const file = "../../../testdata/vectors/redacted-row.json"
	h, p := proveRedacted(payroll(), "salary", 77, true, false)
	data := must(wire.Marshal(p))
	got := append(must(json.MarshalIndent(map[string]any{
		"blind": hex.EncodeToString(blind), "hidden_amount": 1077, "proof": hex.EncodeToString(data), "row": must(verifyRedacted(h, data)),
		"redacted_state": hex.EncodeToString(h.Extensions[header.RedactedStateKey]), "definitions": hex.EncodeToString(h.Extensions[header.DefinitionsKey]),
	}, "", " ")), '\n')
	if *update {
		must(0, os.WriteFile(file, got, 0o644))
	}
	if !bytes.Equal(got, must(os.ReadFile(file))) {
		t.Errorf("the format has changed:\n%s", got)
	}
}

// If a hash in a proof covered a hidden row other than through its commitment, it would change with that row.
func TestNoHashOfARedactedProofConfirmsAGuess(t *testing.T) {
	guess := must(wire.AppendRow(nil, []any{"guess"}))
	edits := []prolly.Edit{{Key: roleKey, Value: guess}}
	for id := range int64(199) {
		edits = append(edits, prolly.Edit{Key: hrKey("salary", id), Value: guess})
	}
	state := payroll()
	guessed := must(state.Apply(edits))
	for _, table := range []string{"offer", "salary"} {
		_, a := proveRedacted(state, table, 199, true, true)
		_, b := proveRedacted(guessed, table, 199, true, true)
		if !bytes.Equal(must(wire.Marshal(a)), must(wire.Marshal(b))) {
			t.Errorf("a proof of %s depends on unsalted hashes of hidden rows", table)
		}
	}
}

func TestASaltServesOneCellOfOneVersionOfARow(t *testing.T) {
	state := payroll()
	raised := must(state.Apply([]prolly.Edit{{Key: hrKey("salary", int64(1)), Value: must(wire.AppendRow(nil, []any{"grade 2", int64(1002)}))}}))
	_, before := proveRedacted(state, "salary", 1, true, true)
	_, after := proveRedacted(raised, "salary", 1, true, true)
	_, equal := proveRedacted(raised, "salary", 2, true, true)
	salts := map[string]bool{}
	for _, c := range slices.Concat(before.Cells, after.Cells, equal.Cells) {
		salts[string(c.Salt)] = true
	}
	if len(salts) != 6 {
		t.Errorf("6 cells have %d salts", len(salts))
	}
}

func TestAChangedRedactedProofIsRejected(t *testing.T) {
	for table, shown := range map[string][]bool{"salary": {true, false}, "offer": {true, true}} {
		h, p := proveRedacted(payroll(), table, 77, shown...)
		data := must(wire.Marshal(p))
		must(verifyRedacted(h, data))
		for bit := range 8 * len(data) {
			changed := bytes.Clone(data)
			changed[bit/8] ^= 1 << (bit % 8)
			if row, err := verifyRedacted(h, changed); err == nil {
				t.Fatalf("with another byte %d, the proof of %s shows %v", bit/8, table, row)
			}
		}
	}
	h, p := proveRedacted(payroll(), "salary", 77, false, false)
	p.Cells = []rowproof.Cell{{}, {Data: slices.Concat(p.Cells[0].Data, p.Cells[1].Data)}} // the same bytes are hashed
	if row, err := p.Verify(h); err == nil {
		t.Errorf("moved cells show %v", row)
	}
}

func FuzzVerifyRedacted(f *testing.F) {
	h, p := proveRedacted(payroll(), "salary", 77, true, false)
	f.Add(must(wire.Marshal(p)))
	f.Fuzz(func(t *testing.T, data []byte) {
		if row, err := verifyRedacted(h, data); err == nil && fmt.Sprint(row.Cells, row.Hidden) != "[77 grade 77] [amount]" {
			t.Errorf("%+v", row)
		}
	})
}
