package webimport

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/xuri/excelize/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// office is alice's server. Bob is a writer, and rita reads.
type office struct {
	*testing.T
	repo    *repo.Repository
	gateway *gateway.Gateway
	mux     http.ServeMux
	plan    signing.Planner
	who     string // is at the browser
	quota   int
}

func newOffice(t *testing.T) *office {
	alice := ledgertest.Key("alice")
	r, err := repo.Init(t.TempDir(), alice, repo.Options{})
	o := &office{T: t, repo: r, who: "alice", quota: 1 << 20}
	o.check(err)
	t.Cleanup(func() { o.check(r.Close()) })
	for who, role := range map[string]dd.Role{"bob": dd.Writer, "rita": dd.Reader} {
		o.check(r.Change(t.Context(), alice, dd.Grant{Role: role, Pattern: "*", Account: keys.Account(ledgertest.Key(who))}))
	}
	charge := func(bytes int) error {
		if o.quota -= bytes; o.quota < 0 {
			return fault.New(fault.TooManyRequests, "", "the quota is used up")
		}
		return nil
	}
	o.gateway = gateway.New(gateway.Options{
		Find: func(path string, _ []byte) (gateway.Ledger, string, error) {
			return gateway.Ledger{Repository: r, Producer: alice, Upload: charge}, strings.TrimPrefix(path, "office"), nil
		},
		Authenticate: func(*http.Request) (gateway.Client, error) { return o.client(), nil },
		Failed:       func(path string, err error) { t.Errorf("%s: %v", path, err) },
	})
	o.plan = Mount(&o.mux, o.gateway)
	return o
}

func (o *office) check(err error) {
	o.Helper()
	if err != nil {
		o.Fatal(err)
	}
}

func (o *office) expect(got string, want ...string) {
	o.Helper()
	for _, text := range want {
		if !strings.Contains(got, text) {
			o.Errorf("want %q in %s", text, got)
		}
	}
}

func (o *office) client() gateway.Client {
	key, err := keys.PublicKey(ledgertest.Key(o.who))
	o.check(err)
	return gateway.Client{Key: key}
}

func (o *office) post(step string, body io.Reader, length int64) string {
	w, r := httptest.NewRecorder(), httptest.NewRequest("POST", "/-/import/office/"+step, body)
	r.ContentLength = length
	o.mux.ServeHTTP(w, r)
	return w.Body.String()
}

func (o *office) upload(name, contents string) string {
	return o.post("upload?branch=main&name="+url.QueryEscape(name), strings.NewReader(contents), -1)
}

func (o *office) drops(name, contents string) choices {
	o.Helper()
	in := choices{Branch: "main"}
	o.check(json.Unmarshal([]byte(o.upload(name, contents)), &in.Upload))
	return in
}

func (o *office) encode(in choices) []byte {
	form, err := json.Marshal(in)
	o.check(err)
	return form
}

func (o *office) previews(in choices, want ...string) {
	o.Helper()
	o.expect(o.post("preview", bytes.NewReader(o.encode(in)), -1), want...)
}

// imports expects texts in the summary, the result or the error.
func (o *office) imports(in choices, want ...string) {
	o.Helper()
	session, _, err := o.gateway.Open(o.client(), "office")
	o.check(err)
	defer session.Close()
	change, err := o.plan(o.Context(), session, o.encode(in))
	o.check(err)
	result, err := change.Run(o.Context(), ledgertest.Key(o.who))
	o.expect(fmt.Sprint(change.Summary, result, err), want...)
}

func (o *office) has(branch, query, want string) {
	o.Helper()
	rows, err := o.repo.Query(o.Context(), branch, query)
	o.check(err)
	defer rows.Close()
	got := ""
	for rows.Next() {
		got += fmt.Sprint(rows.Values())
	}
	if o.check(rows.Err()); got != want {
		o.Errorf("%s gives %s, want %s", query, got, want)
	}
}

func TestQuestionsTypesAndKeys(t *testing.T) {
	o := newOffice(t)
	in := o.drops("sale.csv", "id,day,zip,sale_zip\n1,01/02/2026,10115,7\n2,03/02/2026,10115,8\n")
	o.previews(in, `"flag":"date-order"`, "it is 1 February 2026")
	in.Format = map[string]string{"date-order": "dmy"}
	o.previews(in, "2 rows to add", `"2026-02-01"`)

	in.Keys = map[string][]string{"sale.csv": {"zip"}}
	o.previews(in, "line 3 of sale.csv", "cannot be the key")
	in.Keys["sale.csv"] = nil
	in.Types = map[string]map[string]string{"sale.csv": {"day": "INTEGER"}}
	o.previews(in, "INTEGER cannot hold")
	in.Types["sale.csv"], in.Contract = map[string]string{"zip": "TEXT"}, "Our Shop"
	o.imports(in, "zip TEXT, sale_zip INTEGER", "[Key row_number]", "2 rows imported.")
	o.has("main", "SELECT day, zip FROM our_shop.sale", "[2026-02-01 10115][2026-02-03 10115]")
	o.imports(in, "0 rows imported, 2 stored already.")
}

func TestLaterFiles(t *testing.T) {
	tier.Slow(t)
	o := newOffice(t)
	into := func(table, contents string) choices {
		in := o.drops("export.csv", contents)
		in.Contract, in.Table = "shop", table
		return in
	}
	o.imports(into("item", "sku,price\ntea,4.50\njam,3.00\n"), "2 rows imported.")
	o.imports(into("customer", "id,name\n1,Ann\n"), "[New table shop.customer]", "1 row imported.")
	o.imports(into("customer", "id,name,city\n2,Ben,Rome\n"), "[Table shop.customer]", "1 row imported.")
	o.has("main", "SELECT name FROM shop.customer", "[Ann][Ben]")

	in := into("customer", "id,name,city\nc3,\"Cy\nJr\",Oslo\n")
	o.previews(in, "choose the type “Text” for id")
	in.Types = map[string]map[string]string{"export.csv": {"id": "TEXT"}}
	o.previews(in, "Cy↵Jr")
	o.imports(in, "1 row imported.")
	o.imports(into("after_migration", "id\n1\n"), "1 row imported.")

	in = into("item", "sku,price\ntea,5.00\n")
	o.previews(in, "with other values", "choose “Update them”")
	in.Mode = "replace"
	o.imports(in, "This deletes 1 row", "1 updated, 1 deleted.")

	o.who = "bob"
	in = into("item", "sku,price\noil,9.00\n")
	o.previews(in, "belongs to", "branch of your own")
	_, err := o.repo.CreateBranch("draft", "main", ledgertest.Key("bob"), false)
	o.check(err)
	in.Branch = "draft"
	o.imports(in, "1 row imported.")
	o.has("draft", "SELECT * FROM shop.item", "[oil 9.00][tea 5.00]")
	o.has("main", "SELECT * FROM shop.item", "[tea 5.00]")
}

func TestEachSheetHasItsOwnKey(t *testing.T) {
	o := newOffice(t)
	book := excelize.NewFile()
	for _, sheet := range []string{"North", "South"} {
		_, err := book.NewSheet(sheet)
		o.check(err)
		o.check(book.SetSheetRow(sheet, "A1", &[]any{"id", "town"}))
		o.check(book.SetSheetRow(sheet, "A2", &[]any{1, sheet + "port"}))
	}
	data, err := book.WriteToBuffer()
	o.check(err)
	in := o.drops("towns.xlsx", data.String())
	var p preview
	o.check(json.Unmarshal([]byte(o.post("preview", bytes.NewReader(o.encode(in)), -1)), &p))
	in.Keys = map[string][]string{p.Tables[1].From: {"town"}}
	o.imports(in, "[Key id]", "[Key town]", "2 rows imported.")
	o.has("main", "SELECT town FROM towns.south", "[Southport]")
}

func TestRefusals(t *testing.T) {
	o := newOffice(t)
	o.expect(o.post("upload?branch=main&name=a.csv", iotest.ErrReader(io.ErrNoProgress), edit.MaxImportBytes+1), "larger than 10 MB")
	o.expect(o.upload("a.csv", strings.Repeat("a", edit.MaxImportBytes+1)), "larger than 10 MB")
	var book bytes.Buffer
	archive := zip.NewWriter(&book)
	_, err := archive.CreateRaw(&zip.FileHeader{Name: "sheet.xml", UncompressedSize64: maxUnpacked + 1})
	o.check(err)
	o.check(archive.Close())
	o.expect(o.upload("a.xlsx", book.String()), "larger than 40 MB")
	o.previews(o.drops("a.db", "SQLite format 3\x00"), "is a database")
	o.previews(o.drops("a.csv", ""), "is empty")

	in := o.drops("a.csv", "id,text\n1,"+strings.Repeat("x", 2000)+"\n")
	o.quota = 1000
	o.imports(in, "quota is used up")
	o.who = "bob"
	o.previews(in, "no longer has")
	o.who = "rita"
	o.expect(o.upload("a.csv", "id\n1\n"), "may not")
}
