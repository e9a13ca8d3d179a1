package webimport

import (
	"archive/zip"
	"bytes"
	"crypto"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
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
	o.imports(into("customer", "id,name,city\n2,Ben,Rome\n"), "[Table shop.customer]", "+ column customer.city\n  safe", "1 row imported.")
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
	o.previews(into("item", "sku,price,unit\noil,9.00,l\n"), "needs a change of the tables or columns", "branch of your own")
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

// reviews returns the choices with which the page signs what it has previewed.
func (o *office) reviews(in choices) choices {
	o.Helper()
	var p preview
	o.check(json.Unmarshal([]byte(o.post("preview", bytes.NewReader(o.encode(in)), -1)), &p))
	in.Reviewed = p.Digest
	return in
}

func (o *office) executes(sql string) {
	o.Helper()
	_, err := o.repo.Exec(o.Context(), ledgertest.Key("alice"), "main", sql)
	o.check(err)
}

// openWithList returns an office with a list, and the choices for its next file.
func openWithList(t *testing.T, mode, next string) (*office, choices) {
	tier.Slow(t)
	o := newOffice(t)
	o.imports(o.drops("list.csv", "id,town,n\n1,Lyon,1\n2,Graz,2\n3,Oslo,3\n"), "[New table list]")
	in := o.drops("list.csv", next)
	in.Mode = mode
	return o, in
}

func TestAnImportReplacesOnlyTheValuesThatItHasShown(t *testing.T) {
	o, in := openWithList(t, "replace", "id,n\n1,10\n2,2\n4,40\n")
	for _, write := range []string{"UPDATE list.list SET n = 7 WHERE id = 1", "UPDATE list.list SET n = 7 WHERE id = 2", "UPDATE list.list SET n = 7 WHERE id = 3",
		"INSERT INTO list.list VALUES (4, 'Rome', 4)", "INSERT INTO list.list VALUES (5, 'Bern', 5)"} {
		reviewed := o.reviews(in)
		o.executes(write)
		session, _, err := o.gateway.Open(o.client(), "office")
		o.check(err)
		_, err = o.plan(o.Context(), session, o.encode(reviewed))
		session.Close()
		o.expect(fmt.Sprint(write, ": ", err), "have changed since its plan was shown")
	}

	reviewed := o.reviews(in)
	o.executes("UPDATE list.list SET town = 'Nice' WHERE id = 1")
	o.imports(reviewed, "3 updated, 2 deleted")
	o.has("main", "SELECT * FROM list.list", "[1 Nice 10][2 Graz 2][4 Rome 40]")
}

// interrupting is a key that lets somebody else write before its first signature.
type interrupting struct {
	crypto.Signer
	write func()
}

func (k interrupting) Sign(random io.Reader, message []byte, o crypto.SignerOpts) ([]byte, error) {
	k.write()
	return k.Signer.Sign(random, message, o)
}

func TestAWriteDuringAnImportWaitsForIt(t *testing.T) {
	o, in := openWithList(t, "update", "id,n\n1,10\n")
	session, _, err := o.gateway.Open(o.client(), "office")
	o.check(err)
	change, err := o.plan(o.Context(), session, o.encode(o.reviews(in)))
	o.check(err)

	var writer sync.WaitGroup
	write := sync.OnceFunc(func() {
		writer.Go(func() { o.executes("UPDATE list.list SET town = 'Nice' WHERE id = 1") })
	})
	result, err := change.Run(o.Context(), interrupting{ledgertest.Key("alice"), write})
	session.Close()
	writer.Wait()
	o.expect(fmt.Sprint(result, err), "1 updated")
	o.has("main", "SELECT * FROM list.list", "[1 Nice 10][2 Graz 2][3 Oslo 3]")
}

func TestThePlanNamesAndCountsTheTable(t *testing.T) {
	next := "id,town,n\n"
	for id := range 70 {
		next += fmt.Sprintf("%d,Rome,0\n", id+10)
	}
	o, in := openWithList(t, "", next)
	o.previews(in, `"label":"list"`, "70 new")

	o.previews(o.drops("may.csv", next), "fits list,", "choose list under")
}

func TestPercentagesOfAWorkbookJoinThoseOfACSV(t *testing.T) {
	o := newOffice(t)
	o.imports(o.drops("rate.csv", "id,rate\n1,19%\n2,7%\n"), "2 rows imported.")
	book := excelize.NewFile()
	for i, row := range [][]any{{"id", "rate"}, {1, 0.19}, {2, 0.075}} {
		o.check(book.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &row))
	}
	percentage, err := book.NewStyle(&excelize.Style{NumFmt: 10})
	o.check(err)
	o.check(book.SetCellStyle("Sheet1", "B2", "B3", percentage))
	data, err := book.WriteToBuffer()
	o.check(err)

	in := o.drops("rate.xlsx", data.String())
	in.Table, in.Mode = "rate", "update"
	o.imports(in, "1 updated, 1 stored already")
	o.has("main", "SELECT rate FROM rate.rate", "[19%][7.5%]")
}
