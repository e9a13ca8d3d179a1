package gateway_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/server/web/webui"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestNonInterference builds two ledgers that differ only in hidden data. A restricted writer, a caller and the anonymous reader must
// get the same answers from both, except for what leaks names.
func TestNonInterference(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	n, questions := seed.New(t), readQuestions(t)
	both := twins{newFirm(t), newFirm(t)}
	for i, f := range both {
		f.live(rand.New(rand.NewPCG(n, 0)), rand.New(rand.NewPCG(n, uint64(1+i))))
	}
	both[0].do("call", "firm.buy", "id=guess", "sku=tea", "note="+planted)
	both[1].do("call", "firm.offer", "sku=tea", "price=400", "cost=5000")
	both[0].checkAllRoutesAreAsked(questions)

	ann := func(f *firm) user { return f.ann }
	for _, q := range questions {
		if got := both.askAlike(q, ann); !q.fits(got) {
			t.Errorf("%v: ann gets %.900s", q, got.text)
		}
		both.askAlike(q, func(f *firm) user { return f.kiosk })
		if q.expected == "secret" && masked(both[0].answer(both[0].boss, q)) == masked(both[1].answer(both[1].boss, q)) {
			t.Errorf("%v: even the boss sees no difference", q)
		}
	}
	for _, f := range both {
		f.do("visibility", "public", "--yes")
	}
	for _, q := range questions {
		if q.method == "GET" {
			both.askAlike(q, func(*firm) user { return user{} })
		}
	}
}

// leaks matches what may differ between the ledgers.
var leaks = regexp.MustCompile(strings.Join([]string{
	`\b[0-9a-f]{7,}\b`,                   // hashes, and times in milliseconds
	`"next":"[\w-]+"`,                    // a cursor, which has a hash
	`\d{4}-\d\d-\d\d[T ][\d:.]+`,         // times
	`\w+, \d+ \w+ \d{4} [\d:]+ GMT`,      // times of WebDAV
	`(?s:"times": \[.*"most": \d+)`,      // the minutes of the page Activity
	`"gas"+: ?\d+`,                       // of own calls
	`(localhost|127\.0\.0\.1)(:|%3A)\d+`, // the address of the server
}, "|"))

func masked(a answer) string {
	return leaks.ReplaceAllString(a.text, "…")
}

type twins [2]*firm

// askAlike fails unless both ledgers give a user the same answer, without a hidden text.
func (both twins) askAlike(q question, who func(*firm) user) answer {
	t, name := both[0].T, who(both[0]).Name
	first, second := both[0].answer(who(both[0]), q), both[1].answer(who(both[1]), q)
	if all := first.text + first.proof + second.text + second.proof; strings.Contains(all, planted) {
		t.Errorf("%v shows %q a hidden text: %q", q, name, around(all, strings.Index(all, planted)))
	} else if a, b := masked(first), masked(second); a != b {
		at := 0
		for at < min(len(a), len(b)) && a[at] == b[at] {
			at++
		}
		t.Errorf("%v lets %q tell the ledgers apart:\n%q\n%q", q, name, around(a, at), around(b, at))
	}
	return first
}

func around(text string, at int) string { return text[max(0, at-120):min(len(text), at+80)] }

// A question is an HTTP request, an SQL script or a command. testdata/questions.txt explains them.
type question struct{ expected, method, text string }

type answer struct {
	text   string
	proof  string // the file, of which text has the verified contents
	failed bool
}

func (q question) fits(a answer) bool {
	switch q.expected {
	case "closed":
		return a.failed && strings.Contains(a.text, "read rules")
	case "error":
		return a.failed
	}
	return !a.failed || q.expected == "any"
}

func readQuestions(t *testing.T) (list []question) {
	data, err := os.ReadFile("testdata/questions.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(strings.ReplaceAll(string(data), " API/", " /api/v1/firm/")) {
		parts := strings.SplitN(strings.TrimSpace(line), " ", 3)
		if parts[0] != "" && parts[0] != "#" {
			list = append(list, question{parts[0], parts[1], parts[2]}.variants()...)
		}
	}
	return list
}

func (q question) variants() []question {
	switch q.method {
	case "page":
		path, query, _ := strings.Cut("/firm"+q.text, "?")
		list := []question{{q.expected, "GET", path + "?" + query}, {"any", "GET", path + ".json?" + query}, {"any", "GET", path + ".csv?" + query}}
		if strings.HasPrefix(q.text, "/tables/") {
			list = append(list, question{"any", "GET", path + ".xlsx?" + query})
		}
		return list
	case "history":
		sql := url.QueryEscape(q.text)
		return []question{{q.expected, "GET", "/api/v1/firm/query?sql=" + sql}, {q.expected, "GET", "/firm/sql.json?q=" + sql}}
	case "query":
		return append(question{q.expected, "history", q.text}.variants(), question{q.expected, "sql", q.text})
	}
	return []question{q}
}

// checkAllRoutesAreAsked fails if an operation of the API or a page has no question.
func (f *firm) checkAllRoutesAreAsked(questions []question) {
	var api struct{ Paths map[string]map[string]any }
	f.check(json.Unmarshal([]byte(f.byHTTP(f.boss, "GET", "/api/v1/firm/openapi.json").text), &api))
	unasked, routes := map[string]bool{}, http.NewServeMux()
	for path, operations := range api.Paths {
		for method := range operations {
			unasked[strings.ToUpper(method)+" /api/v1/firm"+path] = true
		}
	}
	for _, pattern := range webui.Routes() {
		unasked[strings.NewReplacer("GET ", "GET /firm", "POST ", "POST /-/post/firm").Replace(pattern)] = true
	}
	for pattern := range unasked {
		routes.Handle(pattern, http.NotFoundHandler())
	}
	for _, q := range questions {
		if path, _, _ := strings.Cut(q.text, " "); strings.HasPrefix(path, "/") {
			_, pattern := routes.Handler(httptest.NewRequest(q.method, strings.TrimSuffix(path, ".json"), nil))
			delete(unasked, pattern)
		}
	}
	if len(unasked) > 0 || len(api.Paths) == 0 {
		f.Errorf("testdata/questions.txt has no question for %v", unasked)
	}
}

func (f *firm) answer(u user, q question) answer {
	text := strings.NewReplacer("USER", u.Name, "ADDRESS", f.clone).Replace(f.places.Replace(q.text))
	switch q.method {
	case "sql":
		return f.bySQL(u, text)
	case "aergo":
		return f.byCommand(u, strings.Fields(text)...)
	}
	return f.byHTTP(u, q.method, text)
}

func (f *firm) byCommand(u user, args ...string) answer {
	out, err := f.command(f.Context(), "", u, args...)
	return answer{text: strings.ReplaceAll(out, u.keyFile, "KEY"), failed: err != nil}
}

// byHTTP sends a request. text is the path, and after a space the body.
func (f *firm) byHTTP(u user, method, text string) answer {
	path, body, _ := strings.Cut(text, " ")
	r, err := http.NewRequestWithContext(f.Context(), method, f.url+path, strings.NewReader(body))
	f.check(err)
	r.Header.Set("Depth", "1")
	if u.Name != "" {
		r.SetBasicAuth(u.Name, u.secret)
	}
	response, err := http.DefaultClient.Do(r)
	f.check(err)
	defer response.Body.Close()
	kind := response.Header.Get("Content-Type")
	if kind == "text/event-stream" {
		return answer{text: f.eventsUpToHead(response.Body)}
	}
	data, err := io.ReadAll(response.Body)
	f.check(err)
	if response.StatusCode >= http.StatusInternalServerError {
		f.Errorf("%s %s: %s", method, path, response.Status)
	}
	if response.StatusCode >= http.StatusBadRequest || strings.Contains(kind, "x-git") && bytes.Contains(data, []byte("ERR ")) {
		return answer{text: response.Status + "\n" + string(data), failed: true}
	}
	if method == "PROPFIND" { // the properties come in random order
		data = bytes.Join(slices.SortedFunc(bytes.SplitSeq(leaks.ReplaceAll(data, nil), []byte("<")), bytes.Compare), nil)
	}
	if kind == "application/octet-stream" {
		verified := f.byHTTP(u, "POST", "/api/v1/firm/proofs/check "+string(data))
		verified.proof = string(data)
		return verified
	}
	return answer{text: string(data)}
}

func (f *firm) eventsUpToHead(stream io.Reader) (all string) {
	head := f.value("SELECT block FROM log() LIMIT 1")
	for lines := bufio.NewReader(stream); ; {
		line, err := lines.ReadString('\n')
		f.check(err)
		all += line
		if strings.HasPrefix(line, "data:") && strings.Contains(line, head) {
			return all
		}
	}
}

// bySQL sends the statements of a script one by one.
func (f *firm) bySQL(u user, script string) answer {
	if f.sessions[u.Name] == nil {
		conn, err := f.connect(f.Context(), u, "main")
		f.check(err)
		f.sessions[u.Name] = conn.PgConn()
	}
	var out strings.Builder
	conn, failed := f.sessions[u.Name], false
	for sql := range strings.SplitSeq(script, "; ") {
		var results []*pgconn.Result
		var err error
		if strings.HasPrefix(sql, "COPY") {
			_, err = conn.CopyTo(f.Context(), &out, sql)
		} else {
			results, err = conn.Exec(f.Context(), sql).ReadAll()
		}
		for _, result := range results {
			fmt.Fprintf(&out, "%s %q\n", result.CommandTag, result.Rows)
		}
		if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
			fmt.Fprintln(&out, refusal, refusal.Detail, refusal.Hint)
			failed, err = true, nil
		}
		f.check(err)
	}
	return answer{text: out.String(), failed: failed}
}
