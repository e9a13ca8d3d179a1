package webimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/webui"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
)

// preview is what an import would store. It can be confirmed if it has no question and no problem.
type preview struct {
	Contract string          `json:"contract,omitempty"`
	Tables   []table         `json:"tables,omitempty"`
	Notes    []string        `json:"notes,omitempty"`
	Change   string          `json:"change,omitempty"` // the HTML of what changes in existing tables
	Digest   string          `json:"digest,omitempty"` // for choices.Reviewed
	Question *question       `json:"question,omitempty"`
	Problem  *jsonview.Error `json:"problem,omitempty"`
}

type table struct {
	Name    string   `json:"name"`
	Label   string   `json:"label"` // what the page calls it
	From    string   `json:"from"`
	Exists  bool     `json:"exists"`
	Effect  string   `json:"effect"`
	Columns []column `json:"columns"`
	// Candidates has the possible keys of a new table, the best one first.
	Candidates []candidate `json:"candidates,omitempty"`
}

type candidate struct {
	Name     string   `json:"name"` // the columns, with commas between them
	Examples []string `json:"examples"`
}

type column struct {
	Name    string   `json:"name"`
	From    string   `json:"from"`
	Type    string   `json:"type"`
	Key     bool     `json:"key"`
	Counter bool     `json:"counter"` // the import adds it, to number the rows
	Samples []string `json:"samples,omitempty"`
	Sum     string   `json:"sum"`
}

// question is settled by one of its answers in choices.Format.
type question struct {
	Flag    string   `json:"flag"`
	Text    string   `json:"text"`
	Answers []answer `json:"answers"`
}

type answer struct {
	Value   string `json:"value"`
	Meaning string `json:"meaning"`
}

func (s *server) preview(ctx context.Context, session *gateway.Session, in choices) (p preview, err error) {
	if _, err := edit.NewTarget(session, in.Branch); err != nil {
		return p, err
	}
	u, err := s.uploads.find(session, in.Upload)
	if err != nil {
		return p, err
	}
	file, err := s.prepare(ctx, session, u, in)
	if err != nil && fault.Public(err) == nil {
		return p, err
	}
	if q, ok := errors.AsType[*tablefile.Question](err); ok {
		p.Question = &question{q.Flag, fault.Of(q).What, slicesx.Map(q.Answers, func(a tablefile.Answer) answer { return answer(a) })}
		return p, nil
	}
	p.Problem = jsonview.Problem(errorForPage(err))
	if file != nil {
		p.Contract, p.Notes = file.Draft.Contract, notes(file.Draft)
		p.Tables = slicesx.Map(file.Draft.Tables, func(t *importer.Table) table { return tableOf(p.Contract, t, err == nil) })
	}
	if err != nil {
		return p, nil
	}
	p.Digest = file.PlanDigest()
	p.Change, err = changeHTML(ctx, session, in.Branch, file)
	return p, err
}

// changeHTML renders what an import changes in existing tables, in the view that all changes have. It returns "" if all tables are new.
func changeHTML(ctx context.Context, session *gateway.Session, branch string, file *importer.File) (string, error) {
	d := file.Draft
	if !slices.ContainsFunc(d.Tables, func(t *importer.Table) bool { return t.Exists }) {
		return "", nil
	}
	schema, err := file.SchemaChanges()
	if err != nil {
		return "", err
	}

	change := webui.Change{Schema: jsonview.SchemaChanges(schema), Headers: map[[3]string]string{}}
	var omitted int64
	for _, t := range d.Tables {
		rows, more := t.Diff(d.Contract)
		change.Rows, omitted = append(change.Rows, jsonview.Rows(rows)...), omitted+more
		change.Totals = append(change.Totals, t.Count(d.Contract))
		for _, c := range t.Columns {
			if c.IsAdded() {
				change.Headers[[3]string{d.Contract, t.Name, c.Name}] = cmp.Or(c.From, c.Name)
			}
		}
	}
	if omitted > 0 {
		change.RowsNote = "These are the first changes of each kind."
	}
	return webui.ChangeHTML(ctx, session, branch, change)
}

// tableOf describes a table. Only a complete plan has its samples, sums and effect.
func tableOf(contract string, t *importer.Table, planned bool) table {
	shown := table{Name: t.Name, Label: edit.TableName(contract, t.Name), From: t.From, Exists: t.Exists}
	if planned {
		shown.Effect = effect(t)
	}
	if t.Proposal != nil {
		shown.Candidates = slicesx.Map(t.Proposal.Candidates, func(c importer.KeyCandidate) candidate {
			return candidate{Name: strings.Join(c.Columns, ","), Examples: c.Examples}
		})
	}
	for i, c := range t.Columns {
		if !c.InFile() {
			continue
		}
		col := column{Name: c.Name, From: c.From, Type: c.Described(), Key: slices.Contains(t.Key, c.Name), Counter: i == 0 && t.Counted()}
		if planned {
			col.Samples = slicesx.Map(t.Plan.Samples, func(row []any) string { return sample(row[i]) })
		}
		if planned && t.Summed(i) {
			col.Sum = t.Plan.Sums[i].String()
		}
		shown.Columns = append(shown.Columns, col)
	}
	return shown
}

// sample shows a value on one line. Line breaks get a sign of their own, so that they do not look like a wrong encoding.
func sample(value any) string {
	if text, ok := value.(string); ok {
		value = strings.NewReplacer("\r\n", "↵", "\n", "↵", "\t", "⇥").Replace(text)
	}
	return human.ShortCell(value)
}

// notes returns all that the import changes or leaves out.
func notes(d *importer.Draft) (list []string) {
	for _, t := range d.Tables {
		for i, line := range t.LeftOut() {
			if i == maxLeftOut {
				list = append(list, fmt.Sprintf("%s: %d more are left out", t.Name, len(t.LeftOut())-i))
				break
			}
			list = append(list, t.Name+": "+line.Describe(t.Unit()))
		}
	}
	for _, note := range d.Notes {
		list = append(list, note.Worded(wordForPage))
	}
	return list
}
