package deployplan

import (
	"strings"

	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// SchemaChange is one difference between two versions of a contract or of a plain database.
type SchemaChange struct {
	Contract string
	Table    string // the table that it concerns, or "" for another part
	Sign     string // + added, - removed, ~ changed
	What     string // for people: "column item.note", "column item.price, INTEGER becomes TEXT"
}

// Differences lists what differs between any two versions of a contract or of a plain database, whether or not a deploy could lead
// from one to the other. A version is nil if the contract does not exist.
func Differences(old, new *ir.Contract) ([]SchemaChange, error) {
	switch {
	case old == nil && new == nil:
		return nil, nil
	case old == nil:
		return wholeContract("+", new), nil
	case new == nil:
		return wholeContract("-", old), nil
	case old.Source == new.Source:
		return nil, nil
	case old.Plain() != nil && new.Plain() != nil:
		return plainDifferences(old.Plain(), new.Plain()), nil
	case old.Plain() != nil || new.Plain() != nil:
		return append(wholeContract("-", old), wholeContract("+", new)...), nil
	}

	p, err := compare(Plan{describes: true}, old, new)
	if err != nil {
		return nil, err
	}
	var list []SchemaChange
	for _, e := range p.Entries {
		list = append(list, SchemaChange{Contract: new.Name, Table: e.table, Sign: e.Sign, What: e.description()})
	}
	if len(list) == 0 { // such as for a comment, or a MIGRATION that only writes rows
		list = append(list, SchemaChange{Contract: new.Name, Sign: "~", What: "source text"})
	}
	return list, nil
}

// wholeContract describes a contract that only one side has. Of its parts it names the tables.
func wholeContract(sign string, c *ir.Contract) []SchemaChange {
	what := "contract"
	if c.Plain() != nil {
		what = "plain database"
	}
	list := []SchemaChange{{Contract: c.Name, Sign: sign, What: what}}
	for _, t := range c.Tables {
		if !t.Internal {
			list = append(list, SchemaChange{Contract: c.Name, Table: t.Name, Sign: sign, What: "table " + t.Name})
		}
	}
	return list
}

// description says what has changed, without advice for a deploy. The reason of an entry about a changed column is the change itself.
func (e PlanEntry) description() string {
	changesColumn := e.Sign == "~" && strings.HasPrefix(e.What, "column ")
	alreadyDescribed := strings.Contains(e.What, ", ")
	switch {
	case !changesColumn || alreadyDescribed || e.Why == "":
		return e.What
	case strings.Contains(e.Why, "DEFAULT"):
		return e.What + ", with another DEFAULT"
	}
	return e.What + ", " + e.Why
}

// addObject is add for an index, a view or a trigger.
func (p *Plan) addObject(class PlanClass, sign string, o ir.Object) {
	p.add(class, sign, o.Type+" "+o.Name, "")
	p.attribute(len(p.Entries)-1, o.Table)
}

// attribute notes that the entries from an index on concern a table.
func (p *Plan) attribute(first int, table string) {
	for i := first; i < len(p.Entries); i++ {
		p.Entries[i].table = table
	}
}
