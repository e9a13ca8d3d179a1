package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/proof"
)

func TestCheckAProofWithAPartOfAFile(t *testing.T) {
	m := open(t)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	writer := m.Files().NewWriter()
	stored, err := writer.Write(strings.NewReader("We pay 100."))
	check(err)
	check(writer.Flush())
	file := aergofs.File{Path: "/deal.txt", Info: stored}
	check(aergofs.Start(ctx, m.Repository, keyOf("alice"), ""))
	call, err := aergofs.Put(m.Repository, "", file, aergofs.File{})
	check(err)
	_, err = m.Call(ctx, keyOf("alice"), *call)
	check(err)

	contents, err := aergofs.Open(m.Repository, file)
	check(err)
	part, err := contents.Part(0)
	check(err)
	changed := part
	changed.Data = []byte("We pay 900.")
	fileRow := m.ask("alice", "GET /proofs/rows/aergofs.file?key=/deal.txt").Body.Bytes()
	otherRow := m.ask("alice", "GET /proofs/rows/shop.item?key=tea").Body.Bytes()

	for _, c := range []struct {
		name   string
		row    []byte
		part   files.Part
		status int
		want   string
	}{
		{"the stored bytes", fileRow, part, http.StatusOK, "/deal.txt"},
		{"other bytes", fileRow, changed, http.StatusUnprocessableEntity, fault.InvalidProof},
		{"a row without a file", otherRow, part, http.StatusUnprocessableEntity, "not about a file"},
	} {
		data, err := proof.FilePart{Row: c.row, Part: c.part}.Encode()
		check(err)
		w := m.ask("alice", "POST /proofs/check "+string(data))
		if w.Code != c.status || !strings.Contains(w.Body.String(), c.want) {
			t.Errorf("%s: %d %s", c.name, w.Code, w.Body)
		}
	}
}
