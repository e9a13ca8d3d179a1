package sqlsession

import (
	"slices"
	"strconv"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// convertTimes replaces each time.Time among the arguments by its milliseconds since 1970. SQLite would store that number in a text
// column, or compare it with a date in one, without an error. So a time is refused unless it certainly meets an integer. A CALL
// needs no check, because the parameters of an action have types.
func convertTimes(r *repo.Repository, revision string, st Statement, args []any) ([]any, error) {
	var uses *timeUses
	for k, arg := range args {
		named, isNamed := arg.(sqlcontract.Named)
		if isNamed {
			arg = named.Value
		}
		when, ok := arg.(time.Time)
		if !ok {
			continue
		}
		if uses == nil {
			uses, args = &timeUses{parser: newParser(st.Text)}, slices.Clone(args)
			if err := uses.read(r, revision); err != nil {
				return nil, err
			}
		}
		tokens := uses.byPosition[k+1]
		if args[k] = when.UnixMilli(); isNamed {
			tokens, args[k] = uses.byName[aergosql.Fold(named.Name)], sqlcontract.Named{Name: named.Name, Value: when.UnixMilli()}
		}
		for _, i := range tokens {
			if st.Kind != Call && !uses.meetsInteger(i) {
				return nil, uses.Fail(fault.AmbiguousTime, uses.Offset(i), "Pass t.UnixMilli() for an integer, or t.UTC().Format(layout) with the layout of the text.",
					"a time.Time is passed as milliseconds since 1970, but this parameter is not assigned to or compared with an INTEGER column")
			}
		}
	}
	return args, nil
}

// timeUses tells what the parameters of a statement are used for.
type timeUses struct {
	*parser
	byPosition map[int][]int // the tokens of each parameter
	byName     map[string][]int
	tables     map[string][]*sqlcontract.Table // those that the statement names
	integer    map[string]bool                 // by the name of a column: it is an INTEGER in each of these tables
	inserted   map[int]string                  // by token: the column of an INSERT whose whole value it is
	numeric    bool                            // the statement mentions nothing but numbers
}

func (u *timeUses) name(i int) string {
	if i < 0 || i >= len(u.Tokens) || u.Tokens[i].Kind != aergosql.Word && u.Tokens[i].Kind != aergosql.Quoted {
		return ""
	}
	return aergosql.NameOf(u.Val(i))
}

func (u *timeUses) read(r *repo.Repository, revision string) error {
	infos, err := r.Ledger().Contracts(revision)
	if err != nil {
		return err
	}
	mentioned := map[string]bool{}
	for i := range u.Tokens {
		mentioned[u.name(i)] = true
	}
	u.tables, u.integer = map[string][]*sqlcontract.Table{}, map[string]bool{}
	harmless := map[string]bool{"coalesce": true, "ifnull": true, "min": true, "max": true, "count": true, "sum": true, "abs": true, "by": true, "desc": true, "asc": true}
	for _, info := range infos {
		if !info.Current {
			continue
		}
		contract, _, err := r.Ledger().Contract(revision, info.Name)
		if err != nil {
			return err
		}
		harmless[info.Name] = true
		for _, t := range contract.Tables {
			if !mentioned[t.Name] {
				continue
			}
			u.tables[t.Name], harmless[t.Name] = append(u.tables[t.Name], contract.Table(t.Name)), true
			for _, c := range t.Columns {
				others, seen := u.integer[c.Name]
				u.integer[c.Name] = (c.Type == "INTEGER" || c.Type == "INT") && (others || !seen)
			}
		}
	}
	u.numeric = true
	for i, t := range u.Tokens {
		name := u.name(i)
		integer, column := u.integer[name]
		switch {
		case u.Has(i-1, "AS") && column: // an alias hides the column
			u.integer[name] = false
		case t.Kind == aergosql.String, u.Has(i, "INTO"), column && !integer,
			name != "" && !column && !harmless[name] && !aergosql.ReservedWord(u.Val(i)):
			u.numeric = false
		}
	}
	u.readParameters()
	u.readInserts()
	return nil
}

// readParameters numbers the parameters as SQLite does.
func (u *timeUses) readParameters() {
	u.byPosition, u.byName = map[int][]int{}, map[string][]int{}
	positions, highest := map[string]int{}, 0
	for i, t := range u.Tokens {
		if t.Kind != aergosql.Variable {
			continue
		}
		text := aergosql.Fold(u.Val(i))
		position, err := strconv.Atoi(text[1:])
		if err != nil {
			if position = positions[text]; position == 0 || text == "?" {
				position = highest + 1
			}
		}
		if text[0] != '@' || err == nil { // a value of the system, such as @time, has no position
			positions[text], highest = position, max(highest, position)
			u.byPosition[position] = append(u.byPosition[position], i)
		}
		u.byName[text[1:]] = append(u.byName[text[1:]], i)
	}
}

// readInserts finds the column of each value of INSERT INTO t (a, b) VALUES (?, ?), (?, ?).
func (u *timeUses) readInserts() {
	u.inserted = map[int]string{}
	for i := range u.Tokens {
		if !u.Has(i, "INTO") {
			continue
		}
		if i++; u.Op(i+1, ".") {
			i += 2
		}
		var columns []string
		if tables := u.tables[u.name(i)]; u.Op(i+1, "(") {
			for i++; i < len(u.Tokens) && !u.Op(i, ")"); i += 2 {
				columns = append(columns, u.name(i+1))
			}
		} else if len(tables) == 1 {
			for _, c := range tables[0].Columns {
				if !c.Generated {
					columns = append(columns, c.Name)
				}
			}
		}
		if !u.Has(i+1, "VALUES") {
			continue
		}
		depth, place := 0, 0
		for i += 2; i < len(u.Tokens) && (depth > 0 || u.Op(i, "(") || u.Op(i, ",")); i++ {
			switch {
			case u.Op(i, "("):
				if depth++; depth == 1 {
					place = 0
				}
			case u.Op(i, ")"):
				depth--
			case depth == 1 && u.Op(i, ","):
				place++
			case depth == 1 && place < len(columns) && u.bounds(i-1) && u.bounds(i+1):
				u.inserted[i] = columns[place]
			}
		}
	}
}

// bounds reports whether token i ends an operand of a comparison, on either side.
func (u *timeUses) bounds(i int) bool {
	return i < 0 || i >= len(u.Tokens) || slices.Contains([]string{"(", ")", ",", ";"}, u.Val(i)) || u.Upper(i) != ""
}

func (u *timeUses) compares(i int) bool {
	return slices.Contains([]string{"=", "==", "<", "<=", ">", ">=", "<>", "!="}, u.Val(i)) || u.Has(i, "IS")
}

// meetsInteger reports whether the parameter at token i is certain to meet an integer.
func (u *timeUses) meetsInteger(i int) bool {
	if column, ok := u.inserted[i]; ok {
		return u.integer[column]
	}
	operator := i - 1
	if u.Has(operator, "AND") && u.Has(i-3, "BETWEEN") {
		operator = i - 3
	}
	for u.Op(operator, ",") { // an element of a list of single values
		operator -= 2
	}
	if u.Op(operator, "(") && u.Has(operator-1, "IN") {
		operator--
	}
	if (u.compares(operator) && operator == i-1 || u.Has(operator, "BETWEEN") || u.Has(operator, "IN")) && u.bounds(i+1) {
		column := operator - 1
		if u.Has(column, "NOT") {
			column--
		}
		start := column
		for u.Op(start-1, ".") {
			start -= 2
		}
		if u.integer[u.name(column)] && u.bounds(start-1) {
			return true
		}
	}
	if u.compares(i+1) && u.bounds(i-1) {
		column := i + 2
		for u.Op(column+1, ".") {
			column += 2
		}
		if u.integer[u.name(column)] && u.bounds(column+1) && !u.Op(column+1, "(") {
			return true
		}
	}
	return u.numeric
}
