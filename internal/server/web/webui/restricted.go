package webui

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/server/web/webui/browse"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// restrictedPages has the pages that are safe for a visitor from whom read rules hide something. All others refuse such a visitor.
// TestNonInterference asks for each page.
var restrictedPages = map[string]bool{
	"GET /{$}":                           true,
	"GET /history":                       true,
	"GET /history/{branch...}":           true,
	"GET /blocks/{block}":                true,
	"GET /transactions/{transaction}":    true,
	"GET /files":                         true,
	"GET /tables":                        true,
	"GET /tables/{contract}/{table}":     true,
	"GET /rows/{contract}/{table}":       true,
	"GET /contracts":                     true,
	"GET /contracts/{contract}":          true,
	"GET /contracts/{contract}/{action}": true,
	"GET /sql":                           true,
	"GET /people":                        true,
	"GET /people/{who}":                  true,
	"GET /activity":                      true,
	"GET /check":                         true,
	"GET /trust":                         true,
	"POST /trust":                        true,
	"POST /rows/{contract}/{table}":      true,
	"POST /transactions/{transaction}":   true,
	"GET /search":                        true,
	"GET /{other...}":                    true,
}

// restrictedChanges has the changes that such a visitor can make. Each is a call.
var restrictedChanges = []string{"call", "save-rows", "save-file", "upload-files", "delete-file"}

// Routes returns the patterns of all pages of a ledger.
func Routes() []string { return slices.Sorted(maps.Keys(pages)) }

// Restricted reports whether read rules hide anything from the visitor.
func (v *visit) Restricted() bool { return v.access != nil }

// mayOpen reports whether the visitor gets the page with a pattern.
func (v *visit) mayOpen(pattern string) bool { return !v.Restricted() || restrictedPages[pattern] }

// hiddenColumns returns the columns of a table that read rules hide from the visitor in some rows, by name.
func (v *visit) hiddenColumns(s browse.Selection) map[string]sqlcontract.Column {
	hidden := map[string]sqlcontract.Column{}
	for i, c := range s.Table.Columns {
		if v.access.HidesColumn(s.Contract.Name, s.Table, i) {
			hidden[c.Name] = c
		}
	}
	return hidden
}

// NullText returns what a page shows for NULL in column i, if that can be a hidden value.
func (t Table) NullText(i int) string {
	switch c, hidden := t.hidden[t.Columns[i]]; {
	case !hidden:
		return ""
	case c.NotNull:
		return "hidden"
	}
	return "hidden or empty"
}
