package webui

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// put stores a file on a branch.
func (s *shop) put(branch, path, text string) {
	s.Helper()
	ctx := context.Background()
	w := s.Files().NewWriter()
	info, err := w.Write(strings.NewReader(text))
	if err == nil {
		err = w.Flush()
	}
	if err == nil {
		err = aergofs.Start(ctx, s.Repository, keyOf("alice"), branch)
	}
	var was aergofs.File
	if err == nil {
		if was, err = aergofs.Find(ctx, s.Repository, branch, path); fault.Is(err, "AG0227") {
			err = nil
		}
	}
	var call *repo.Call
	if err == nil {
		call, err = aergofs.Put(s.Repository, branch, aergofs.File{Path: path, Info: info}, was)
	}
	if err == nil {
		_, err = s.Call(ctx, keyOf("alice"), *call)
	}
	if err != nil {
		s.Fatal(err)
	}
}

// TestFiles has somebody look through the papers of a deal: folders, previews and versions.
func TestFiles(t *testing.T) {
	s := open(t)
	if _, text := s.get("alice", "/shop/files"); !strings.Contains(text, "There are no files yet") {
		t.Error(text)
	}
	s.put("", "/2026/계약.txt", "We pay 100.")
	s.put("", "/2026/계약.txt", "We pay 120. <script>alert(1)</script>")
	s.put("", "/2026/tea.png", "a picture")
	s.put("", "/2026/acme.pdf", "a paper")
	s.put("", "/2026/rows.csv", "sku,n\ntea,1\n")
	s.put("", "/2026/disk", "\x00\xff")
	s.put("", "/long.txt", strings.Repeat("가", maxText))
	for path, says := range map[string][]string{
		"":               {`<a href="/shop/files?path=%2F2026">2026/</a>`, "long.txt"},
		"/2026/":         {"계약.txt", "tea.png", `href="/shop/files?path=%2F">Files</a>`},
		"/2026/계약.txt":   {"We pay 120. &lt;script&gt;", `href="/-/files/shop/2026/%EA%B3%84%EC%95%BD.txt?at=`, ">11 bytes<", "owner"},
		"/2026/tea.png":  {`<img class="preview" src="/-/files/shop/2026/tea.png"`},
		"/2026/acme.pdf": {`<iframe class="preview" src="/-/files/shop/2026/acme.pdf"`},
		"/2026/rows.csv": {"tea,1"},
		"/2026/disk":     {"Browsers cannot show this kind of file"},
		"/long.txt":      {"가가</pre><p>Only the beginning of the file is shown.</p>"},
		"/nothing":       {"there is no file /nothing"},
	} {
		_, text := s.get("alice", "/shop/files?path="+path)
		for _, want := range says {
			if !strings.Contains(text, want) || strings.Contains(text, "<script>alert") {
				t.Errorf("%q does not say %q:\n%s", path, want, text)
			}
		}
	}
	if _, text := s.get("alice", "/shop/files.csv?path=/2026/rows.csv"); !strings.HasPrefix(text, "block,number,time,call,path,size,hash\n") {
		t.Error("the versions of a file as CSV:", text)
	}
}

// TestSessionsOnlyRead has somebody ask for the bytes of a file with the cookie of another one.
func TestSessionsOnlyRead(t *testing.T) {
	s := open(t)
	invited := httptest.NewRecorder()
	s.pages.ServeHTTP(invited, httptest.NewRequest("GET", s.pages.Invite(must(keys.PublicKey(keyOf("alice"))), nil, "shop"), nil))
	r := httptest.NewRequest(http.MethodPut, "/-/files/shop/x", nil)
	for _, c := range invited.Result().Cookies() {
		r.AddCookie(c)
	}
	if c, err := s.pages.Visitor(r); err != nil || c.Key == nil || c.Signer != nil || c.May != nil {
		t.Errorf("a cookie lets somebody write: %+v %v", c, err)
	}
}

// TestCompareTellsWhatIsLost has a branch replace what main has changed since.
func TestCompareTellsWhatIsLost(t *testing.T) {
	s := open(t)
	s.call("", "add_item", map[string]any{"sku": "tea", "stock": 10})
	if _, err := s.CreateBranch("eu", "main", keyOf("alice"), false); err != nil {
		t.Fatal(err)
	}
	for branch, name := range map[string]string{"eu": "Green tea", "": "Black tea"} {
		if _, err := s.Exec(context.Background(), keyOf("alice"), branch, "UPDATE shop.item SET name = '"+name+"'"); err != nil {
			t.Fatal(err)
		}
	}
	_, text := s.get("alice", "/shop/compare/main...eu")
	for _, want := range []string{"1 conflict", `main</span> <span class="value"><b>Black tea</b>`, `eu</span> <span class="value"><b>Green tea</b>`} {
		if !strings.Contains(text, want) {
			t.Errorf("the page does not say %q:\n%s", want, text)
		}
	}
	sure(s.Merge(t.Context(), keyOf("alice"), "eu", repo.MergeOptions{Consistent: true}))
	sure(s.Settle(t.Context(), keyOf("alice"), "main", sure(request.ParseChoice(s.Ledger(), "main", "shop.item[tea].name", "theirs", nil))))
	if _, text := s.get("alice", "/shop/history"); !strings.Contains(text, "merged the branch eu") {
		t.Error("the history does not name the merged branch:", text)
	}
}
