package auditreport

import (
	"cmp"
	_ "embed"
	"fmt"
	"html"
	"html/template"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
)

//go:embed report.html
var pageSource string

// Longer lists are folded, because a browser takes seconds to lay out ten thousand rows.
const (
	openRows     = 12  // of one table in a change
	openChanges  = 200 // of a report
	openListRows = 500
)

var page = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"table": tableHTML, "cell": cellHTML, "plural": human.Plural, "grouped": human.Grouped,
		"last": func(list []change) change { return list[len(list)-1] },
	}).Parse(pageSource))
})

// writeHTML writes a page that has no script, and loads nothing.
func writeHTML(w io.Writer, r *Report) error {
	recipe, err := r.encode()
	if err != nil {
		return err
	}
	return page().Execute(w, map[string]any{
		"Report": r, "Recipe": recipe, "Parts": slices.Collect(slices.Chunk(r.Changes, openChanges)), "OpenListRows": openListRows,
		"ChangesTitle": changesTitle, "ChangesAbout": changesAbout, "MarksAbout": marksAbout, "CheckAbout": checkAbout,
	})
}

// HTML returns a change with its rows. The template would take several times as long for these, which are nearly all of a page.
func (ch change) HTML() template.HTML {
	var b strings.Builder
	fmt.Fprintf(&b, "<article id=\"change-%d\"><h3>%[1]d. %s <span>by</span> %s</h3>\n<p class=\"about\">%s · block #%d %s · %s · transaction %s</p>\n",
		ch.Number, cellHTML(ch.Kind), cellHTML(ch.Signer), cellHTML(ch.Time), ch.Block, ch.BlockID.Short(), human.Plural(ch.Rows, "row"), cellHTML(ch.Transaction))
	if ch.Route != "" {
		fmt.Fprintf(&b, "<p class=\"about\">%s</p>\n", cellHTML(ch.Route))
	}
	if ch.Message != "" {
		fmt.Fprintf(&b, "<blockquote>%s</blockquote>\n", cellHTML(ch.Message))
	}
	fmt.Fprintf(&b, "<pre>%s</pre>\n", cellHTML(ch.Text))
	for _, g := range ch.Groups {
		open, unit := "", "row"
		if len(g.Rows) <= openRows {
			open = " open"
		}
		if g.Verb == updated || g.Verb == chosen {
			unit = "value"
		}
		fmt.Fprintf(&b, "<details class=\"%s\"%s><summary>%s: %s %[1]s</summary>%[5]s</details>\n", g.Verb, open, cellHTML(g.Title), human.Plural(len(g.Rows), unit), tableHTML(g.table))
	}
	return template.HTML(b.String() + "</article>\n")
}

// tableHTML gives a sourceDiff a row of its own, because it needs the whole width.
func tableHTML(t table) template.HTML {
	var b strings.Builder
	b.WriteString(`<div class="scroll" tabindex="0"><table><thead><tr>`)
	for i, name := range t.Columns {
		if _, wide := t.Rows[0][i].(sourceDiff); !wide {
			b.WriteString("<th>" + string(cellHTML(name)) + "</th>")
		}
	}
	b.WriteString("</tr></thead>\n")
	for _, row := range t.Rows {
		b.WriteString("<tr>")
		for i, v := range row {
			if _, wide := v.(sourceDiff); wide {
				fmt.Fprintf(&b, `</tr><tr><td colspan="%d">`, i)
			} else {
				b.WriteString("<td>")
			}
			b.WriteString(string(cellHTML(v)))
			b.WriteString("</td>")
		}
		b.WriteString("</tr>\n")
	}
	return template.HTML(b.String() + "</table></div>")
}

// cellHTML is the one place where a ledger's text becomes HTML.
func cellHTML(v any) template.HTML {
	if text, ok := v.(string); ok {
		v = legible(text)
	}
	switch v := v.(type) {
	case nil:
		return ""
	case mark:
		return template.HTML("<i>" + html.EscapeString(string(v)) + "</i>")
	case time.Time:
		return template.HTML("<time>" + v.Format(time.DateTime) + "</time>")
	case objectstore.Hash:
		return template.HTML(`<code class="id">` + v.String() + "</code>")
	case sourceDiff:
		return diffHTML(string(v))
	}
	return template.HTML(html.EscapeString(sqlvalue.CellText(v)))
}

func diffHTML(diff string) template.HTML {
	var b strings.Builder
	fmt.Fprintf(&b, "<details><summary>Changes of the source, %s</summary><pre>", human.Plural(strings.Count(diff, "\n"), "line"))
	for line := range strings.Lines(diff) {
		element := cmp.Or(map[byte]string{'+': "ins", '-': "del"}[line[0]], "span")
		fmt.Fprintf(&b, "<%s>%s</%[1]s>\n", element, cellHTML(strings.TrimSuffix(line, "\n")))
	}
	return template.HTML(b.String() + "</pre></details>")
}
