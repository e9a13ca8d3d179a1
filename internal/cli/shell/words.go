package shell

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// DeployedContracts returns the contracts at a revision. With an error it returns those that can be read.
func DeployedContracts(r *repo.Repository, rev string) (list []*sqlcontract.Contract, err error) {
	infos, err := r.Ledger().Contracts(rev)
	for _, info := range infos {
		if c, _, e := r.Ledger().Contract(rev, info.Name); e == nil {
			list = append(list, c)
		} else {
			err = cmp.Or(err, e)
		}
	}
	return list, err
}

// Words are the names that Tab completes. The zero value has only keywords. If a daemon runs the shell,
// it sends them to the command whose terminal completes them.
type Words struct {
	Branches, Tags, Contracts []string
	Tables                    []string            // shop.item
	Columns                   map[string][]string // by shop.item and by item, in lower case
	Actions                   []ActionWord
}

type ActionWord struct{ Name, Form string } // shop.sell, sku=TEXT [n=INTEGER]

// WordsOf reads the names at a revision. It ignores errors, because completion is optional.
func WordsOf(r *repo.Repository, rev string) Words {
	w := Words{Columns: map[string][]string{}}
	if list, err := r.Ledger().Branches(); err == nil {
		w.Branches = slicesx.Map(list, func(b ledger.Branch) string { return b.Name })
	}
	if list, err := r.Ledger().Tags(); err == nil {
		w.Tags = slicesx.Map(list, func(t ledger.Tag) string { return t.Name })
	}
	contracts, _ := DeployedContracts(r, rev)
	for _, c := range contracts {
		w.Contracts = append(w.Contracts, c.Name)
		for _, o := range c.Schema {
			if o.Type == "table" || o.Type == "view" {
				w.Tables = append(w.Tables, c.Name+"."+o.Name)
			}
		}
		for _, t := range c.Tables {
			for _, col := range t.Columns {
				name := strings.ToLower(t.Name)
				w.Columns[c.Name+"."+name] = append(w.Columns[c.Name+"."+name], col.Name)
				w.Columns[name] = append(w.Columns[name], col.Name)
			}
		}
		for _, x := range c.Actions {
			if x.Visibility != sqlcontract.Private && !x.Constructor {
				w.Actions = append(w.Actions, ActionWord{c.Name + "." + x.Name, human.ActionForm(x)})
			}
		}
	}
	return w
}

func (w Words) Revisions() []string { return append(append([]string{}, w.Branches...), w.Tags...) }

var sqlKeywords = strings.Fields(`ALL AND AS ASC BETWEEN BY CALL CASE CAST COLLATE CROSS DESC DISTINCT ELSE END ESCAPE EXCEPT
EXISTS EXPLAIN FILTER FROM FULL GLOB GROUP HAVING IN INNER INTERSECT IS JOIN LEFT LIKE LIMIT MATERIALIZED NATURAL NOT NULL
OFFSET ON OR ORDER OUTER OVER PARTITION RECURSIVE RIGHT ROWS SELECT THEN UNION USING VALUES WHEN WHERE WINDOW WITH
avg( blame( coalesce( count( diff( events( group_concat( history( iif( json_extract( length( log( lower( max( min( substr(
sum( txs( upper(`)

// complete is a liner.WordCompleter.
func (w Words) complete(line string, pos int) (head string, found []string, tail string) {
	runes := []rune(line)
	before, tail := string(runes[:pos]), string(runes[pos:])
	dot := strings.HasPrefix(strings.TrimSpace(before), ".")
	part := func(r rune) bool {
		return r == '_' || r == '.' || r == '"' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || dot && (r == '/' || r == '-')
	}
	head = strings.TrimRightFunc(before, part)
	word := before[len(head):]
	var candidates []string
	switch {
	case dot:
		candidates = w.dotCandidates(strings.Fields(head))
	case strings.EqualFold(strings.TrimSpace(head), "call"):
		candidates = slicesx.Map(w.Actions, func(x ActionWord) string { return inSQL(x.Name)[0] + "(" })
	default:
		candidates = w.sqlCandidates(head, word)
	}
	begun := strings.ReplaceAll(word, `"`, "")
	for _, c := range candidates {
		if name := strings.ReplaceAll(c, `"`, ""); len(name) >= len(begun) && strings.EqualFold(name[:len(begun)], begun) && !slices.Contains(found, c) {
			found = append(found, c)
		}
	}
	return head, found, tail
}

func (w Words) dotCandidates(given []string) []string {
	if len(given) == 0 {
		return slicesx.Map(dotCommands(), func(d dotCommand) string { return "." + d.name + " " })
	}
	switch given[0] {
	case ".branch":
		return w.Branches
	case ".at":
		return append(w.Revisions(), "now")
	case ".format":
		return []string{"table", "csv", "md", "json"}
	}
	return nil
}

// Arguments returns the names of an action's arguments, each with the text before its value.
func (w Words) Arguments(action, sign string) (names []string) {
	for _, x := range w.Actions {
		if x.Name != action {
			continue
		}
		for _, arg := range strings.Fields(x.Form) {
			name, _, _ := strings.Cut(strings.TrimPrefix(arg, "["), "=")
			names = append(names, name+sign)
		}
	}
	return names
}

func (w Words) sqlCandidates(head, word string) []string {
	if dot := strings.LastIndex(word, "."); dot >= 0 { // shop.item.sku, item.sku, shop.item
		table := word[:dot]
		list := slicesx.Map(w.Columns[strings.ToLower(strings.ReplaceAll(table, `"`, ""))], func(c string) string { return table + "." + aergosql.Name(c) })
		return append(list, inSQL(w.Tables...)...)
	}
	var list []string
	if f := strings.Fields(strings.ReplaceAll(head, "(", " ")); len(f) > 1 && strings.EqualFold(f[0], "call") {
		list = w.Arguments(strings.ToLower(f[1]), " => ")
	}
	list = append(list, inSQL(w.Tables...)...)
	for _, t := range w.Tables {
		_, name, _ := strings.Cut(t, ".")
		list = append(append(list, aergosql.Name(name)), inSQL(w.Columns[strings.ToLower(t)]...)...)
	}
	for _, k := range sqlKeywords {
		if word != "" && word == strings.ToLower(word) {
			k = strings.ToLower(k)
		}
		list = append(list, k)
	}
	return list
}

// inSQL writes names such as shop.order in SQL: shop."order".
func inSQL(names ...string) []string {
	return slicesx.Map(names, func(name string) string {
		return strings.Join(slicesx.Map(strings.Split(name, "."), aergosql.Name), ".")
	})
}
