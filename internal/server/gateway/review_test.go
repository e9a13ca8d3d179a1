package gateway_test

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/sync"
)

// board is a served ledger whose main needs one approval. Ben and cat are writers, and ann may merge. Each has a token, its key and a clone.
type board struct {
	*server
	ann, ben, cat user
	commandsIn    string // the folder of all commands that take a step; empty: the clone of each person
	beforeSigning func() // runs when a page has checked a step, and asks for a signature; may be nil
}

func newBoard(t *testing.T) *board {
	w := newWorld(t)
	w.ok("shop", "request", "enable")
	w.ok("shop", "branch", "protect", "main", "--approvals", "1")
	member := func(name string) user {
		u := w.newToken("shop", name, "--propose")
		w.ok("shop", "grant", "writer", "--to", name)
		return u
	}
	b := &board{ann: member("ann"), ben: member("ben"), cat: member("cat")}
	w.ok("shop", "grant", "producer", "--to", "ann")

	b.server = w.serve("shop", "--appoint", "--yes")
	for _, u := range []user{b.ann, b.ben, b.cat} {
		w.ok("", "clone", b.clone, u.Name, "--key", u.keyFile)
	}
	return b
}

func (b *board) inClone(u user, args ...string) {
	b.Helper()
	b.ok(u.Name, append(args, "--key", u.keyFile)...)
}

// sellOn lets ben sell one tea on a branch, and push it.
func (b *board) sellOn(name string) {
	b.Helper()
	b.inClone(b.ben, "call", "shop.sell", "sku=tea", "--branch", name)
	b.inClone(b.ben, "push", "origin", name)
}

// look returns a request as a person sees it now, who also fetches it.
func (b *board) look(u user, number int) (shown mergerequest.Request) {
	b.Helper()
	b.inClone(u, "fetch")
	text, err := b.ask(b.Context(), u, "GET", fmt.Sprint("/api/v1/LEDGER/merge-requests/", number), "", "")
	b.check(err)
	b.check(json.Unmarshal([]byte(text), &shown))
	return shown
}

// A reviewStep is open, comment, approve, changes, unreview, merge, withdraw or refuse.
type reviewStep struct {
	by    user
	verb  string
	from  string               // for open
	shown mergerequest.Request // for the others
}

// An entrance takes a step, and returns the code of its refusal, or "".
type entrance func(*board, reviewStep) string

type fields = map[string]any

var errorCode = regexp.MustCompile(`AG\d{4}`)

func (b *board) stepByCommand(s reviewStep) string {
	number := fmt.Sprint(s.shown.Number)
	args := map[string][]string{
		"open":    {"open", s.from},
		"comment": {"comment", number, "Why?"},
		"refuse":  {"reject", number},
		"changes": {"changes", number, "Less tea."},
	}[s.verb]
	if args == nil {
		args = []string{s.verb, number}
	}
	status, out := b.run(b.Context(), cmp.Or(b.commandsIn, s.by.Name), append([]string{"--key", s.by.keyFile, "request"}, args...)...)
	if status == 0 {
		return ""
	}
	return codeIn(out)
}

func codeIn(refusal string) string {
	if code := errorCode.FindString(refusal); code != "" {
		return code
	}
	return refusal
}

func (b *board) stepByAPI(s reviewStep) string {
	path, body := fmt.Sprint("/", s.shown.Number), fields{}
	want := ""
	switch s.verb {
	case "open":
		path, body["from"] = "", s.from
	case "comment":
		path, body["text"] = path+"/comments", "Why?"
	case "approve":
		path, body["source"] = path+"/approvals", s.shown.Source
	case "merge":
		path, body["source"] = path+"/merge", s.shown.Source
		want = `"state":"merged"` // a merge that waits for an approval leaves the request open
	case "withdraw":
		path, body["state"] = path+"/close", "withdrawn"
	case "refuse":
		path, body["state"] = path+"/close", "refused"
	}
	_, err := b.ask(b.Context(), s.by, "POST", "/api/v1/LEDGER/merge-requests"+path, string(b.encode(body)), want)
	if err == nil {
		return ""
	}
	return codeIn(err.Error())
}

func (b *board) stepByPages(s reviewStep) string {
	name, input := s.verb, fields{"number": fmt.Sprint(s.shown.Number)}
	switch s.verb {
	case "open":
		input = fields{"from": s.from, "into": "main"}
	case "comment":
		input["body"] = "Why?"
	case "approve":
		maps.Copy(input, comparisonOf(s.shown))
	case "changes":
		input["body"] = "Less tea."
		return b.changeInBrowser(s.by, "changes-request", input)
	case "unreview":
		return b.changeInBrowser(s.by, "unapprove-request", input)
	case "merge":
		name = "finish"
		maps.Copy(input, comparisonOf(s.shown))
	}
	return b.changeInBrowser(s.by, name+"-request", input)
}

func comparisonOf(shown mergerequest.Request) fields {
	return fields{"from": shown.From, "into": shown.Into, "source": shown.Source}
}

func (b *board) encode(value any) []byte {
	data, err := json.Marshal(value)
	b.check(err)
	return data
}

// changeInBrowser does what the script of a page does: it gets the summary of a change, confirms it, and signs what the server asks for.
func (b *board) changeInBrowser(u user, name string, input fields) (code string) {
	address, err := sync.ParseAddress(b.clone)
	b.check(err)
	browser := &sync.Client{Address: address, Key: u.Key}
	defer browser.Close()
	post := func(path string, body []byte) io.ReadCloser {
		r, err := http.NewRequestWithContext(b.Context(), "POST", b.url+path, bytes.NewReader(body))
		b.check(err)
		response, err := browser.Do(r)
		b.check(err)
		b.Cleanup(func() { b.check(response.Body.Close()) })
		return response.Body
	}

	path := "/-/change/shop/" + name
	events := json.NewDecoder(post(path, b.encode(fields{"input": input})))
	for {
		var event struct {
			Digest string
			Error  struct{ Code string }
			Result struct{ Warning string }
			Sign   struct {
				ID      string
				Message []byte
			}
		}
		b.check(events.Decode(&event))
		switch {
		case event.Digest != "":
			events = json.NewDecoder(post(path, b.encode(fields{"input": input, "confirmed": event.Digest})))
		case event.Sign.ID != "":
			if b.beforeSigning != nil {
				b.beforeSigning()
			}
			post("/-/signature/"+event.Sign.ID, ed25519.Sign(u.Key, event.Sign.Message))
		default:
			return event.Error.Code + event.Result.Warning
		}
	}
}

// has checks the entries of a request, and the stock on main.
func (b *board) has(number int, entries, stock string) {
	b.Helper()
	names := strings.NewReplacer(string(b.ann.Account()), "ann", string(b.ben.Account()), "ben", string(b.cat.Account()), "cat")
	var got []string
	for _, e := range b.look(b.ann, number).Entries {
		got = append(got, names.Replace(string(e.Author))+" "+string(e.Kind))
	}
	if list := strings.Join(got, ", "); list != entries {
		b.Errorf("request %d has the entries %q, want %q", number, list, entries)
	}
	b.check(b.get(b.Context(), b.ann, "/api/v1/LEDGER/query?sql=SELECT+sku||stock+FROM+shop.item", "tea"+stock))
}

func TestOneReviewThroughEachEntrance(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	entrances := map[string]entrance{"command": (*board).stepByCommand, "pages": (*board).stepByPages, "API": (*board).stepByAPI}
	for name, through := range entrances {
		t.Run(name, func(t *testing.T) { playReview(newBoard(t), through) })
	}
}

func playReview(b *board, through entrance) {
	expect := func(want string, s reviewStep) {
		b.Helper()
		if got := through(b, s); got != want {
			b.Fatalf("%s, %s request %d: got the refusal %q, want %q", s.by.Name, s.verb, s.shown.Number, got, want)
		}
	}
	takes := func(u user, verb string, number int, want string) {
		b.Helper()
		expect(want, reviewStep{by: u, verb: verb, shown: b.look(u, number)})
	}
	for _, name := range []string{"ben/first", "ben/second", "ben/third", "ben/fourth"} {
		b.inClone(b.ben, "branch", name)
		b.sellOn(name)
		expect("", reviewStep{by: b.ben, verb: "open", from: name})
	}

	// A merge needs a colleague's approval of the newest rows.
	takes(b.ben, "approve", 1, fault.PermissionDenied)
	takes(b.cat, "comment", 1, "")
	takes(b.cat, "merge", 1, fault.PermissionDenied)
	takes(b.ann, "merge", 1, fault.ApprovalsMissing)
	earlier := b.look(b.cat, 1)
	b.sellOn("ben/first")
	expect(fault.MergeRequestOutdated, reviewStep{by: b.cat, verb: "approve", shown: earlier})
	takes(b.cat, "approve", 1, "")
	b.has(1, "ben opened, cat commented, ben updated, cat approved", "100")
	takes(b.ann, "merge", 1, "")
	takes(b.cat, "approve", 1, fault.MergeRequestClosed)
	b.has(1, "ben opened, cat commented, ben updated, cat approved, ann merged", "98")

	// Only its author withdraws a request, and a refused one stays closed.
	takes(b.cat, "withdraw", 2, fault.PermissionDenied)
	takes(b.cat, "refuse", 2, fault.PermissionDenied)
	takes(b.ann, "refuse", 2, "")
	takes(b.ann, "merge", 2, fault.MergeRequestClosed)
	b.has(2, "ben opened, ann refused", "98")

	// The merge has the reviewed rows, which the author has chosen. A replay would leave 97.
	choice := comparisonOf(b.look(b.ben, 3))
	maps.Copy(choice, fields{"number": "3", "byCell": true, "choices": []fields{{"path": "shop.item[tea].stock", "take": "theirs"}}})
	if code := b.changeInBrowser(b.ben, "merge", choice); code != "" {
		b.Fatalf("the choice is refused: %s", code)
	}
	b.commandsIn = "shop" // only a host gives stored choices to clones
	takes(b.cat, "approve", 3, "")
	takes(b.ann, "merge", 3, "")
	b.has(3, "ben opened, cat approved, ann merged", "99")

	b.commandsIn = ""
	takes(b.ben, "withdraw", 4, "")
	b.has(4, "ben opened, ben withdrawn", "99")
}

func TestTheTokenOfAnApplicationIsNoReviewer(t *testing.T) {
	tier.Slow(t)
	b := newBoard(t)
	application := b.newToken("shop", "app", "--call", "*")
	b.ok("shop", "grant", "writer", "--to", "app")
	b.inClone(b.ben, "branch", "ben/first")
	b.sellOn("ben/first")
	b.inClone(b.ben, "request", "open", "ben/first")

	if code := b.stepByAPI(reviewStep{by: application, verb: "approve", shown: b.look(b.cat, 1)}); code != fault.PermissionDenied {
		t.Errorf("its approval gets the refusal %q", code)
	}
	b.has(1, "ben opened", "100")
}
