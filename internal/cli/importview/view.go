// Package importview prints an import: what it will store, before anything is signed, and what it has stored.
package importview

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// maxLeftOut is how many lines that are no rows are printed one by one.
const maxLeftOut = 20

// Report is the JSON of aergo import.
type Report struct {
	File     string          `json:"file"`
	Contract string          `json:"contract"` // several have commas between them
	Status   string          `json:"status"`   // drafted, planned, imported, unchanged
	Tables   []Table         `json:"tables"`
	Notes    []importer.Note `json:"notes"`
	Plan     []string        `json:"plan"`
	Source   string          `json:"source,omitempty"` // with --draft
	Files    []string        `json:"files"`            // written by -o
	importer.Loaded
	Branch string `json:"branch,omitempty"`
	Head   string `json:"head,omitempty"`
}

// Table is a table of the file.
type Table struct {
	Contract string              `json:"contract,omitempty"` // only if the import has several
	Table    string              `json:"table"`
	From     string              `json:"from"`
	Rows     int64               `json:"rows"`
	Key      []string            `json:"key"`
	Columns  []Column            `json:"columns"`
	LeftOut  []tablefile.LeftOut `json:"left_out,omitempty"`
	Planned  map[string]int64    `json:"planned,omitempty"` // numbers of rows by what happens to them
	// Changes has the first deleted, changed and added rows of an existing table, and MoreChanges counts the others.
	Changes     []jsonview.Row `json:"changes,omitempty"`
	MoreChanges int64          `json:"more_changes,omitempty"`
	LikelyKey   string         `json:"likely_key,omitempty"` // the value for --primary-key, if Key is a guess that is probably wrong
}

// Column is a column as it is stored.
type Column struct {
	Name    string           `json:"name"`
	Type    string           `json:"type"`
	Samples []any            `json:"samples,omitempty"` // of the first rows
	Sum     *decimal.Decimal `json:"sum,omitempty"`     // of all rows of the file
}

// ReportOf describes a file.
func ReportOf(name string, d *importer.Draft) Report {
	tables := slicesx.Map(d.Tables, func(t *importer.Table) Table { return tableOf(d.Contract, t) })
	return Report{File: name, Contract: d.Contract, Tables: tables, Notes: append([]importer.Note{}, d.Notes...), Plan: []string{}, Files: []string{}}
}

// Joined returns the report of an import from those of its contracts.
func Joined(reports []Report) Report {
	if len(reports) == 1 {
		return reports[0]
	}
	all := reports[0]
	all.Contract = strings.Join(slicesx.Map(reports, func(r Report) string { return r.Contract }), ", ")
	all.Tables, all.Notes, all.Plan = nil, []importer.Note{}, []string{}
	for _, r := range reports {
		for _, t := range r.Tables {
			t.Contract = r.Contract
			all.Tables = append(all.Tables, t)
		}
		all.Notes = append(all.Notes, r.Notes...)
		all.Plan = append(all.Plan, r.Plan...)
	}
	return all
}

// FirstContract returns the contract of the first table.
func (r Report) FirstContract() string { return cmp.Or(r.Tables[0].Contract, r.Contract) }

func tableOf(contract string, t *importer.Table) Table {
	j, plan := Table{Table: t.Name, From: t.From, Rows: t.Rows, Key: t.Key, LeftOut: t.LeftOut()}, t.Plan
	for i := range t.Columns {
		c := Column{Name: t.Columns[i].Name, Type: t.Columns[i].Described()}
		if plan != nil {
			if c.Samples = slicesx.Map(plan.Samples, func(row []any) any { return jsonview.Cell(row[i]) }); t.Summed(i) {
				c.Sum = &plan.Sums[i]
			}
		}
		j.Columns = append(j.Columns, c)
	}
	if plan != nil {
		j.Planned = map[string]int64{
			"new": plan.Count(importer.Inserted), "repeated": plan.Count(importer.Repeated), "updated": plan.Count(importer.Updated),
			"skipped": plan.Count(importer.Skipped), "deleted": int64(len(plan.Removed)),
		}
		rows, more := t.Diff(contract)
		j.Changes, j.MoreChanges = jsonview.Rows(rows), more
	}
	if t.Proposal != nil && !t.Proposal.IsGuessed() {
		j.LikelyKey = keyFlag(t.Proposal.Likely)
	}
	return j
}

// LeftOut returns a sentence for each line that is no row.
func LeftOut(lines []tablefile.LeftOut, unit string) []string {
	list := slicesx.Map(lines[:min(len(lines), maxLeftOut)], func(l tablefile.LeftOut) string { return l.Describe(unit) })
	if more := len(lines) - len(list); more > 0 {
		list = append(list, fmt.Sprintf("%d more are left out; --json lists them", more))
	}
	return list
}

// Notes returns all that the import changes or leaves out.
func Notes(d *importer.Draft) (list []string) {
	for _, t := range d.Tables {
		for _, text := range LeftOut(t.LeftOut(), t.Unit()) {
			list = append(list, t.Name+": "+text)
		}
	}
	return slicesx.Map(append(list, slicesx.Map(d.Notes, importer.Note.String)...), human.Clean)
}

// PrintNotes prints Notes under a heading.
func PrintNotes(p *render.Printer, d *importer.Draft) {
	if notes := Notes(d); len(notes) > 0 {
		p.Say("The import changes or omits the following:\n  %s", strings.Join(notes, "\n  "))
	}
}

// PrintSchemaPlan prints how an import or an SQL statement changes a schema. It leaves out harmless changes of generated actions.
func PrintSchemaPlan(p *render.Printer, plan sqlcontract.Plan) {
	var lines []string
	for _, e := range plan.Entries {
		name, isAction := strings.CutPrefix(e.What, "action ")
		_, mayBeGenerated := importactions.LoadActionBeside(name)
		if !isAction || !mayBeGenerated || e.Class != sqlcontract.PlanSafe {
			lines = append(lines, e.String())
		}
	}
	for _, sentence := range plan.Disclosures {
		lines = append(lines, "! "+sentence)
	}
	if plan.Skipped != "" {
		lines = append(lines, "! "+plan.Skipped)
	}
	if summary := plan.Summary(); len(lines) > 0 || summary != sqlcontract.PlanSafe.String() {
		lines = append(lines, summary)
	}

	if len(lines) > 0 {
		p.Say("Schema of %s:\n  %s", human.Clean(plan.Contract), strings.Join(slicesx.Map(lines, human.Clean), "\n  "))
	}
}

// PrintPlan prints a line for each column of a table with its type, its first values and its sum. For an existing table it then prints the
// rows that change, and their numbers.
func PrintPlan(p *render.Printer, contract string, t *importer.Table) {
	j := tableOf(contract, t)
	table := "table " + human.Clean(t.Name)
	if !t.Exists {
		table = "the new " + table
	}
	p.Say("%s for %s, key %s", human.Plural(int(t.Rows), "row"), table, human.Clean(strings.Join(t.Key, ", ")))
	var lines [][]string
	for i, c := range j.Columns {
		if !t.Columns[i].InFile() {
			continue
		}
		line := append([]string{"  " + human.Clean(c.Name), c.Type}, slicesx.Map(t.Plan.Samples, func(row []any) string { return human.ShortCell(row[i]) })...)
		if c.Sum != nil {
			line = append(line, "sum "+c.Sum.String())
		}
		lines = append(lines, line)
	}
	p.Columns(lines)

	if t.Exists {
		printChanges(p, j)
		printCounts(p, t, j.Planned)
	}
}

// printChanges prints the changed rows as aergo diff does.
func printChanges(p *render.Printer, j Table) {
	if len(j.Changes) == 0 {
		return
	}
	p.Say("  Changes to %s:", human.Clean(j.Table))
	p.Columns(slicesx.Map(j.Changes, func(row jsonview.Row) []string {
		mark, values := p.RowValues(ledger.RowDiff(row))
		return []string{"    " + mark + " " + human.KeyTextWith(ledger.RowDiff(row), human.ShortCell), values}
	}))
	if j.MoreChanges > 0 {
		p.Say("    … and %d more", j.MoreChanges)
	}
}

// printCounts prints what becomes of the rows. In a table without a key, only the user knows whether equal rows are the same, so it names them.
func printCounts(p *render.Printer, t *importer.Table, n map[string]int64) {
	repeated := "stored already"
	if t.Counted() {
		places := strings.Join(slicesx.Map(t.Plan.Repeated, func(at int64) string { return fmt.Sprint(at) }), ", ")
		if n["repeated"] > int64(len(t.Plan.Repeated)) {
			places += ", …"
		}
		repeated += " (" + t.Unit() + " " + places + ")"
	}
	p.Say("  %d new%s", n["new"], counted(n["repeated"], repeated)+counted(n["updated"], "to update")+
		counted(n["skipped"], "with other values to skip")+counted(n["deleted"], "to delete from the table"))
	if n["repeated"] > 0 && t.Counted() && !t.Plan.Replaces {
		p.Say("  If those equal rows are new ones, add --append.")
	}
}

func counted(n int64, what string) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("; %d %s", n, what)
}

// Result returns the sentence about a finished import. onBranch names the branch, if that is necessary.
func (r Report) Result(onBranch string) string {
	if r.Status == "unchanged" {
		text := fmt.Sprintf("Nothing to do: %s already has %s of the file", r.Contract, human.Plural(int(r.Repeated), "row"))
		if r.Skipped > 0 {
			text += fmt.Sprintf(", and %d with other values that --skip kept", r.Skipped)
		}
		return text
	}
	place := human.Plural(r.Blocks, "block")
	if r.Waits {
		place = "this replica"
	}
	return fmt.Sprintf("%s imported into %s, in %s%s", human.Plural(int(r.Rows), "row"), r.Contract, place, onBranch) +
		counted(r.Repeated, "existed already") + counted(r.Updated, "had other values and were updated") + counted(r.Skipped, "had other values and were kept") +
		counted(r.Deleted-r.Cascaded, "deleted") + counted(r.Cascaded, "deleted in tables that refer to them") +
		counted(r.Ignored, "NOT stored, because the contract's load action ignored them")
}
