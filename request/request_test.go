package request_test

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// account is any well-formed one.
var account = keys.Account(ledgertest.Key("alice"))

func line(t testing.TB, kind request.Kind, data string, keys ...string) string {
	t.Helper()
	r := request.New(kind, []byte(data))
	if kind == request.Transaction {
		r.Blind, r.Arguments = []byte("blind"), []byte("arguments")
	}
	for _, k := range keys {
		r.Signatures = append(r.Signatures, dd.Signature{Account: account, Scheme: 1, Key: []byte(k), Bytes: []byte("by " + k)})
	}
	text, err := r.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// TestDecode: lines of one request become one; what only looks like the same does not.
func TestDecode(t *testing.T) {
	file := "# by mail\r\n\n" + line(t, request.Transaction, "a") + line(t, request.Change, "b") + line(t, request.Change, "b")
	list, err := request.Decode([]byte(file))
	if err != nil || len(list) != 2 || list[0].Kind != request.Transaction || string(list[1].Data) != "b" {
		t.Errorf("%+v, %v", list, err)
	}
	other := list[0]
	other.Arguments = []byte("others")
	text, err := other.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if list, err = request.Decode([]byte(text + file)); err != nil || len(list) != 3 {
		t.Errorf("with other arguments: %d, %v", len(list), err)
	}
	for _, bad := range []string{"hello", "aergo-request-v1 ", "aergo-request-v1 AA==", "aergo-request-v1 %%", text[:len(text)/2], "aergo-request-v2" + text[16:], text + "x", line(t, 5, "a")} {
		if _, err := request.Decode([]byte(bad)); err == nil {
			t.Errorf("%.20q was taken", bad)
		}
	}
}

// merging is the line of a request to merge.
func merging(t testing.TB, m request.Merging) string {
	t.Helper()
	if m.ByCell {
		return patch(t, request.Merge, m, func(*sqlcontract.Request) {})
	}
	data, err := wire.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return line(t, request.Merge, string(data), "a")
}

// patch is the line of a patch that asks for a merge.
func patch(t testing.TB, kind request.Kind, m request.Merging, change func(*sqlcontract.Request)) string {
	t.Helper()
	m.Branch = objectstore.Hash{2}
	q, err := m.Patch()
	if err != nil {
		t.Fatal(err)
	}
	q.Branch, q.Account, q.Created = m.Branch, m.Account, time.UnixMilli(m.Created)
	change(&q)
	tx, err := sqlcontract.Unsigned(q, nil)
	if err != nil {
		t.Fatal(err)
	}
	return line(t, kind, string(tx.Data), "a")
}

// TestDecodeMerging: a merge by cell comes in a patch that agrees with it, and only an automatic merge can be strict.
func TestDecodeMerging(t *testing.T) {
	plain := request.Merging{Version: 1, Account: account, Branch: objectstore.Hash{2}}
	with := func(change func(*request.Merging)) request.Merging { m := plain; change(&m); return m }
	byCell := with(func(m *request.Merging) { m.ByCell = true })
	bare, err := wire.Marshal(byCell)
	if err != nil {
		t.Fatal(err)
	}
	decode := func(text string) (request.Merging, error) {
		list, err := request.Decode([]byte(text))
		if err != nil {
			return request.Merging{}, err
		}
		return request.DecodeMerging(list[0].Data)
	}
	for _, want := range []request.Merging{plain, byCell, with(func(m *request.Merging) { m.Strict = true })} {
		if m, err := decode(merging(t, want)); err != nil || !reflect.DeepEqual(m, want) {
			t.Errorf("%+v: %+v, %v", want, m, err)
		}
	}
	for what, text := range map[string]string{
		"another version":            merging(t, with(func(m *request.Merging) { m.Version = 2 })),
		"no account":                 merging(t, request.Merging{Version: 1}),
		"a time before 1970":         merging(t, with(func(m *request.Merging) { m.Created = -1 })),
		"automatic, with a target":   merging(t, with(func(m *request.Merging) { m.Target = objectstore.Hash{1} })),
		"by cell and strict":         merging(t, with(func(m *request.Merging) { m.ByCell, m.Strict = true, true })),
		"by cell without a patch":    line(t, request.Merge, string(bare), "a"),
		"automatic in a patch":       patch(t, request.Merge, plain, func(*sqlcontract.Request) {}),
		"the patch as a transaction": patch(t, request.Transaction, byCell, func(*sqlcontract.Request) {}),
		"a patch of another account": patch(t, request.Merge, byCell, func(q *sqlcontract.Request) { q.Account = keys.Account(ledgertest.Key("bob")) }),
		"a patch for another branch": patch(t, request.Merge, byCell, func(q *sqlcontract.Request) { q.Branch = objectstore.Hash{3} }),
		"a patch for another ledger": patch(t, request.Merge, byCell, func(q *sqlcontract.Request) { q.Ledger = objectstore.Hash{3} }),
		"a patch that lives longer":  patch(t, request.Merge, byCell, func(q *sqlcontract.Request) { q.Expiry = q.Expiry.Add(time.Hour) }),
		"a patch that asks for none": patch(t, request.Merge, byCell, func(q *sqlcontract.Request) { q.Merge = nil }),
	} {
		if m, err := decode(text); err == nil {
			t.Errorf("%s: %+v", what, m)
		}
	}
}

// FuzzDecode: whatever is accepted encodes to the same line again, and a merge to the same data.
func FuzzDecode(f *testing.F) {
	f.Add(line(f, request.Transaction, "data", "k1", "k2"))
	f.Add("# nothing\n\n" + line(f, request.Change, "data") + line(f, request.Approval, "data"))
	f.Add(line(f, request.Approval, "data")[:20])
	f.Add(merging(f, request.Merging{Version: 1, Account: account, ByCell: true, Disclose: true}))
	f.Add(merging(f, request.Merging{Version: 1, Account: account, Strict: true, NoFF: true}))
	for _, r := range []request.Request{unit(f, "a", "b", "c"), request.New(request.Merge, []byte("data")).With(request.Terms{AllOrNothing: true})} {
		text, err := r.Encode()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, file string) {
		for text := range strings.Lines(file) {
			text = strings.TrimRight(text, "\r\n")
			list, err := request.Decode([]byte(text))
			if err != nil || len(list) == 0 {
				continue
			}
			if again, err := list[0].Encode(); err != nil || again != text+"\n" {
				t.Errorf("%q came back as %q, %v", text, again, err)
			}
			if list[0].Kind == request.Unit && len(list[0].Members()) < 2 {
				t.Errorf("the unit %q has no members", text)
			}
			if list[0].Kind != request.Merge {
				continue
			}
			if m, err := request.DecodeMerging(list[0].Data); err == nil && !m.ByCell {
				if again, err := wire.Marshal(m); err != nil || !bytes.Equal(again, list[0].Data) {
					t.Errorf("the merge %x came back as %x, %v", list[0].Data, again, err)
				}
			}
		}
	})
}
