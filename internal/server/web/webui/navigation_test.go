package webui

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// pageHas checks that a page has each text, and lacks those that begin with "!".
func (s *shop) pageHas(who, path string, texts ...string) {
	s.Helper()
	status, body := s.get(who, path)
	if status != http.StatusOK {
		s.Fatalf("%s: %d %s", path, status, body)
	}
	for _, want := range texts {
		if text, absent := strings.CutPrefix(want, "!"); strings.Contains(body, text) == absent {
			s.Errorf("%s: want %q in\n%s", path, want, body)
		}
	}
}

func shopWithBranch(t *testing.T) *shop {
	t.Helper()
	s := open(t)
	s.change(dd.SetVisibility{Public: true})
	if _, err := s.CreateBranch("eu/west", "main", keyOf("alice"), false); err != nil {
		t.Fatal(err)
	}
	s.call("eu/west", "add_item", map[string]any{"sku": "tea", "stock": 1})
	return s
}

func TestPickerKeepsThePageAndItsFilters(t *testing.T) {
	s := shopWithBranch(t)
	s.pageHas("", "/shop/rows/shop/sale?key=tea&key=1&at=2100-01-01", `href="/shop/rows/shop/sale?at=eu%2Fwest%402100-01-01&amp;key=tea&amp;key=1"`)
	s.pageHas("", "/shop/people", `href="/shop/?at=eu%2Fwest"`)
	for from, want := range map[string]string{
		"/shop/tables/shop/item?at=eu/west&as-of=2100-01-01&sort=sku&page=3": "/shop/tables/shop/item?at=eu%2Fwest%402100-01-01&sort=sku",
		"/shop/tables?as-of=2100-01-01&as-of-time=09:30":                     "/shop/tables?at=main%402100-01-01T09%3A30",
		"/shop/tables?at=main@2100-01-01&as-of=":                             "/shop/tables",
	} {
		w := httptest.NewRecorder()
		s.pages.ServeHTTP(w, httptest.NewRequest("GET", from, nil))
		if got := w.Header().Get("Location"); got != want {
			t.Errorf("%s leads to %q, want %s", from, got, want)
		}
	}
}

func TestPagesFollowThePicker(t *testing.T) {
	s := shopWithBranch(t)
	s.pageHas("", "/shop/history?at=eu/west@2100-01-01", "sku=tea", "Back to now")
	s.pageHas("", "/shop/history?at=main@2100-01-01", "!sku=tea")
	s.pageHas("alice", "/shop/contracts/shop?at=eu/west", `data-into="eu/west"`)
	s.pageHas("alice", "/shop/contracts/shop?at=eu/west@2100-01-01", "!data-into")
}

func TestFrontPage(t *testing.T) {
	s := shopWithBranch(t)
	s.pageHas("alice", "/shop/", "Add a description", "Nothing waits", "no warnings", "aergo clone https://host/shop", "!>1 row<")
	s.pageHas("alice", "/shop/?at=eu/west", ">1 row<")

	s.put("main", descriptionPath, "<i>Tea</i>")
	s.asks("alice", repo.Merge{Source: "eu/west"})
	s.pageHas("alice", "/shop/", "&lt;i&gt;Tea", "!<i>", "Edit the description", "1 signed request waits")
	s.pageHas("mallory", "/shop/", "&lt;i&gt;Tea", "!Edit the description")

	s.put("main", descriptionPath, strings.Repeat("a", maxText+1))
	s.pageHas("alice", "/shop/", "Open the whole description", "!Edit the description")

	if status, text := s.get("alice", "/shop/?at=nothing"); status != http.StatusNotFound || !strings.HasSuffix(text, "</html>\n") {
		t.Errorf("a missing branch: %d %s", status, text)
	}
}

func TestLogOut(t *testing.T) {
	s := open(t)
	var cookies []*http.Cookie
	send := func(method, path, site string) *httptest.ResponseRecorder {
		w, r := httptest.NewRecorder(), httptest.NewRequest(method, path, nil)
		r.Header.Set("Sec-Fetch-Site", site)
		for _, c := range cookies {
			r.AddCookie(c)
		}
		s.pages.ServeHTTP(w, r)
		return w
	}
	cookies = send("GET", s.pages.Invite(must(keys.PublicKey(keyOf("alice"))), nil, "shop"), "none").Result().Cookies()

	send("POST", "/-/logout/shop/", "cross-site")
	if w := send("GET", "/shop/", "none"); !strings.Contains(w.Body.String(), "You are logged in as") {
		t.Fatalf("another site has logged alice out: %s", w.Body)
	}
	out := send("POST", "/-/logout/shop/", "same-origin").Result()
	if c := out.Cookies(); len(c) != 1 || c[0].MaxAge >= 0 || out.Header.Get("Location") != "/shop/" {
		t.Errorf("logging out answers %v", out.Header)
	}
	if w := send("GET", "/shop/", "none"); w.Code != http.StatusNotFound {
		t.Errorf("the old cookie still reads: %d", w.Code)
	}
}

func TestStaticFilesAreCompressed(t *testing.T) {
	w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/-/static/style.css", nil)
	r.Header.Set("Accept-Encoding", "gzip")
	New(Options{}).ServeHTTP(w, r)
	unzipped, err := gzip.NewReader(w.Body)
	if err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(unzipped); err != nil || string(text) != read("style.css") {
		t.Errorf("%d bytes, %v", len(text), err)
	}
}
