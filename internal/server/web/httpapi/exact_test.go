package httpapi

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
)

// TestFormulasInCSV asks for texts that a spreadsheet would run, and for values that only begin like them.
func TestFormulasInCSV(t *testing.T) {
	t.Parallel()
	m := open(t)
	m.change(dd.SetVisibility{Public: true})
	q := "GET /query?format=csv&sql=" + url.QueryEscape(`SELECT '=1+1' AS "=h", '+1+1' a, '-2-3' b, ' @x' c, char(9) || 'x' d, -5 e, -0.5 f, '-5' g, '+82 10-1234' i`)
	for ask, want := range map[string]string{
		q:            "'=h,a,b,c,d,e,f,g,i\n'=1+1,'+1+1,'-2-3,' @x,'\tx,-5,-0.5,-5,+82 10-1234\n",
		q + "&raw=1": "=h,a,b,c,d,e,f,g,i\n=1+1,+1+1,-2-3,\" @x\",\tx,-5,-0.5,-5,+82 10-1234\n",
	} {
		if got := m.ask("", ask).Body.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// TestInexactValuesAreRefused sends values that a decoder would round or replace.
func TestInexactValuesAreRefused(t *testing.T) {
	t.Parallel()
	m := open(t)
	m.change(dd.SetVisibility{Public: true})
	const call = `POST /calls {"contract":"shop","action":"sell",`
	for ask, want := range map[string]string{
		call + `"args":{"sku":"tea","n":12.5}}`:                                   "argument n",
		call + `"args":{"sku":"tea","n":9223372036854775808}}`:                    "argument n",
		call + `"args":{"sku":"tea\ud83c","n":1}}`:                                "surrogate",
		call + "\"args\":{\"sku\":\"t\xe9a\",\"n\":1}}":                           "not UTF-8",
		call + `"args":{"sku":"tea","n":1},"idempotency_key":"\udf75"}`:           "surrogate",
		call + "\"args\":{\"sku\":\"tea\",\"n\":1},\"idempotency_key\":\"\xfc\"}": "not UTF-8",
		"POST /in/shop.receive {\"order\":1,\"name\":\"M\xfcller\"}":              "argument message is not UTF-8",
		`POST /query {"sql":"SELECT ?1","params":[9223372036854775808]}`:          "does not fit an INTEGER of 64 bits",
		`POST /query {"sql":"SELECT ?1","params":["\ud83c"]}`:                     "surrogate",
	} {
		if w := m.ask("bob", ask); w.Code < http.StatusBadRequest || !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s: %d %s", ask, w.Code, w.Body)
		}
	}
}

// TestQueriesKeepEveryValue asks for values that a plain JSON object would lose, in one response and in pages.
func TestQueriesKeepEveryValue(t *testing.T) {
	t.Parallel()
	m := open(t)
	m.change(dd.SetVisibility{Public: true})
	for _, c := range []struct{ ask, want string }{
		{`"sql":"SELECT 1 a, 2 a, 3 [a:1], NULL a"`, `{"a":null,"a:1":3,"a:2":1,"a:3":2}`},
		{`"sql":"SELECT 1e17 a, 2.5e6 b"`, `{"a":1e+17,"b":2500000}`},
		{`"sql":"SELECT ?1 a, typeof(?1) b","params":[{"blob":"0x"}]`, `{"a":"0x","b":"blob"}`},
		{`"sql":"SELECT ?1 a, ?2 b","params":[{"blob":"0x0A"},"0x0a"],"binary":true`, `{"a":{"blob":"0x0a"},"b":"0x0a"}`},
		{`"sql":"SELECT ?1","params":[{"blob":"0a"}]`, "cannot be a parameter"},
		{`"sql":"SELECT ?1","params":[{"blob":"0xa"}]`, "cannot be a parameter"},
		{`"sql":"SELECT ?1","params":[{"blob":"0x0a","more":1}]`, "cannot be a parameter"},
	} {
		for _, end := range []string{`}`, `,"limit":5}`} {
			if got := m.ask("", "POST /query {"+c.ask+end).Body.String(); !strings.Contains(got, c.want) {
				t.Errorf("%s%s: got %s, want %s", c.ask, end, got, c.want)
			}
		}
	}
}
