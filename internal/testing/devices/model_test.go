package devices

import (
	"database/sql"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
)

// A table has one kind of primary key. Its rows have a unique tag, by which the test finds them, and a value v.
type table struct {
	name            string
	plain, contract string // the definitions, in which %s stands for the other columns
	key, keyValue   string // what an INSERT gives, in which # stands for a unique number
	keyType         string // set if the table has children
}

var tables = []table{
	{name: "named", plain: "(id TEXT PRIMARY KEY, %s)", key: "id, ", keyValue: "'k#', ", keyType: "TEXT"},
	{name: "numbered", plain: "(id INTEGER PRIMARY KEY, %s)", key: "id, ", keyValue: "#, ", keyType: "INTEGER"},
	{
		name: "counted", keyType: "INTEGER",
		plain:    "(id INTEGER PRIMARY KEY AUTOINCREMENT, %s)",
		contract: "(id INTEGER GENERATED ALWAYS AS IDENTITY PRIMARY KEY, %s)",
	},
	{
		name: "drawn", keyType: "UUID",
		plain:    "(id UUID PRIMARY KEY DEFAULT ('u' || hex(randomblob(16))), %s)",
		contract: "(id UUID PRIMARY KEY DEFAULT gen_random_uuid(), %s)",
	},
	{name: "paired", plain: "(a TEXT, b INTEGER, %s, PRIMARY KEY (a, b))", key: "a, b, ", keyValue: "'k', #, "},
	{name: "clustered", plain: "(id TEXT PRIMARY KEY, %s) WITHOUT ROWID", key: "id, ", keyValue: "'k#', ", keyType: "TEXT"},
	// Only a plain database can have the last two.
	{name: "colliding", plain: "(id INTEGER PRIMARY KEY, %s)", keyType: "INTEGER"},
	{name: "keyless", plain: "(%s)"},
}

// A schema is the database app of one run.
type schema struct {
	isContract bool
	tables     []table
}

// drawSchema takes only a few tables, so that the writers meet in them.
func drawSchema(random *rand.Rand, isContract bool) schema {
	list := slices.Clone(tables)
	if isContract {
		list = list[:len(list)-2]
	}
	random.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return schema{isContract: isContract, tables: list[:3]}
}

func (s schema) source() string {
	source := "CREATE TABLE counter (id INTEGER PRIMARY KEY, n INTEGER);\nCREATE TABLE contested (id INTEGER PRIMARY KEY, v TEXT);\n"
	childKey := "id INTEGER PRIMARY KEY"
	if s.isContract {
		source = "DIALECT 2;\n" + source + "ROLE (clerk) MAY WRITE;\n"
		source += "CREATE ACTION bump(:n INTEGER) PUBLIC AS BEGIN UPDATE counter SET n = n + :n WHERE id = 0; END;\n"
		childKey += " AUTOINCREMENT"
	}

	for _, t := range s.tables {
		definition := t.plain
		if s.isContract && t.contract != "" {
			definition = t.contract
		}
		source += fmt.Sprintf("CREATE TABLE %s %s;\n", t.name, fmt.Sprintf(definition, "tag TEXT, v TEXT"))
		if t.keyType != "" {
			source += fmt.Sprintf("CREATE TABLE %s_child (%s, tag TEXT, parent %s REFERENCES %[1]s (id) ON DELETE CASCADE);\n", t.name, childKey, t.keyType)
		}
	}
	return source
}

// read returns all rows as sorted lines of a tag and a value. The value of a child is the tag of its parent.
func (s schema) read(db *sql.DB) (lines []string, err error) {
	query := "SELECT 'counter', CAST(sum(n) AS TEXT) FROM counter UNION ALL SELECT 'contested', v FROM contested"
	for _, t := range s.tables {
		query += " UNION ALL SELECT tag, v FROM " + t.name
		if t.keyType != "" {
			query += fmt.Sprintf(" UNION ALL SELECT c.tag, coalesce(p.tag, 'orphan') FROM %s_child c LEFT JOIN %[1]s p ON p.id = c.parent", t.name)
		}
	}
	rows, err := db.Query(query)
	if err != nil {
		return nil, err
	}
	defer rows.Close()

	for rows.Next() {
		var tag, value string
		if err := rows.Scan(&tag, &value); err != nil {
			return nil, err
		}
		lines = append(lines, tag+"="+value)
	}
	slices.Sort(lines)
	return lines, rows.Err()
}

// A share is what one writer has put into the database.
type share struct {
	rows   map[string]string // the values, by tag
	count  int
	tokens []string // in the contested cell

	leftOut int // the acknowledged writes that it lacks
}

// A Write is one transaction.
type Write struct {
	Statements []string
	Token      string // set if it appends to the contested cell

	apply      func(*share)
	isInDoubt  bool // the process was killed before it acknowledged the write
	findsNoRow bool // see Device.writeInSession
}

// A writer draws the writes of one process, and remembers them.
type writer struct {
	schema
	number  int
	drawn   int
	tableOf map[string]table // of the rows that are no children, by tag
	writes  []*Write
	sales   []Sale
}

// counterBase is more than the number of writes of one writer.
const counterBase = 100

func (w *writer) counterUnit() int64 { return int64(math.Pow(counterBase, float64(w.number))) }

// prefix begins all tags and tokens of the writer.
func (w *writer) prefix() string { return fmt.Sprintf("w%d_", w.number) }

func (w *writer) draw(random *rand.Rand) Write {
	w.drawn++
	token := fmt.Sprintf("%s%02d", w.prefix(), w.drawn)
	tags := slices.Sorted(maps.Keys(w.tableOf))

	kind := random.IntN(12)
	switch {
	case kind < 2:
		return appendToken(token)
	case kind < 4:
		return w.count(kind == 2)
	case kind < 7 || len(tags) == 0:
		return w.insert(w.tables[random.IntN(len(w.tables))], token, random.IntN(2) == 0)
	}

	tag := tags[max(random.IntN(len(tags)), random.IntN(len(tags)))] // a new row is more likely to be still waiting
	t := w.tableOf[tag]
	switch {
	case kind == 7:
		delete(w.tableOf, tag)
		return t.delete(tag)
	case kind < 10 && t.keyType != "":
		return t.addChild(tag, token)
	}
	return t.update(tag, token)
}

func single(apply func(*share), format string, args ...any) Write {
	return Write{Statements: []string{fmt.Sprintf(format, args...)}, apply: apply}
}

func appendToken(token string) Write {
	apply := func(s *share) { s.tokens = append(s.tokens, token) }
	write := single(apply, "UPDATE contested SET v = v || ' %s' WHERE id = 0", token)
	write.Token = token
	return write
}

// count adds to the counter. A plain database records values and not additions, so there each writer has its own row.
func (w *writer) count(prefersAction bool) Write {
	apply := func(s *share) { s.count++ }
	if w.isContract && prefersAction {
		return single(apply, "CALL app.bump(%d)", w.counterUnit())
	}
	row := w.number
	if w.isContract {
		row = 0
	}
	return single(apply, "UPDATE counter SET n = n + %d WHERE id = %d", w.counterUnit(), row)
}

func (w *writer) insert(t table, tag string, prefersChild bool) Write {
	w.tableOf[tag] = t
	key := strings.ReplaceAll(t.keyValue, "#", fmt.Sprint(w.number*counterBase+w.drawn))
	parent := single(func(s *share) { s.rows[tag] = "new" }, "INSERT INTO %s (%stag, v) VALUES (%s'%s', 'new')", t.name, t.key, key, tag)
	if !prefersChild || t.keyType == "" {
		return parent
	}

	child := t.addChild(tag, tag+"c")
	return Write{Statements: slices.Concat(parent.Statements, child.Statements), apply: func(s *share) {
		parent.apply(s)
		child.apply(s)
	}}
}

func (t table) addChild(parent, tag string) Write {
	apply := func(s *share) {
		if s.rows[parent] != "" {
			s.rows[tag] = parent
		}
	}
	return single(apply, "INSERT INTO %s_child (tag, parent) SELECT '%s', id FROM %[1]s WHERE tag = '%[3]s'", t.name, tag, parent)
}

func (t table) update(tag, value string) Write {
	apply := func(s *share) {
		if s.rows[tag] != "" {
			s.rows[tag] = value
		}
	}
	return single(apply, "UPDATE %s SET v = '%s' WHERE tag = '%s'", t.name, value, tag)
}

func (t table) delete(tag string) Write {
	apply := func(s *share) {
		maps.DeleteFunc(s.rows, func(row, parent string) bool { return row == tag || parent == tag })
	}
	return single(apply, "DELETE FROM %s WHERE tag = '%s'", t.name, tag)
}

// possibleShares returns the results of the writes. Each one that is in doubt has happened either wholly or not at all. So
// have as many others as choices have left out.
func (w *writer) possibleShares(leftOut int) []share {
	shares := []share{{rows: map[string]string{}}}
	for _, write := range w.writes {
		if write.findsNoRow {
			continue
		}
		for i, s := range shares {
			lacking := share{rows: maps.Clone(s.rows), count: s.count, tokens: slices.Clone(s.tokens), leftOut: s.leftOut}
			if !write.isInDoubt {
				lacking.leftOut++
			}
			if lacking.leftOut <= leftOut {
				shares = append(shares, lacking)
			}
			write.apply(&shares[i])
		}
	}
	return shares
}

// shareIn finds the writer's share in the result of schema.read.
func (w *writer) shareIn(lines []string) (share, error) {
	s := share{rows: map[string]string{}}
	isForeign := func(token string) bool { return !strings.HasPrefix(token, w.prefix()) }
	for _, line := range lines {
		tag, value, _ := strings.Cut(line, "=")
		switch {
		case tag == "counter":
			var sum int64
			if _, err := fmt.Sscan(value, &sum); err != nil {
				return s, err
			}
			s.count = int(sum / w.counterUnit() % counterBase)
		case tag == "contested":
			s.tokens = slices.DeleteFunc(strings.Fields(value), isForeign)
		case s.rows[tag] != "":
			return s, fmt.Errorf("the row %s is there twice", tag)
		case !isForeign(tag):
			s.rows[tag] = value
		}
	}
	slices.Sort(s.tokens)
	return s, nil
}

// check fails unless each acknowledged write is there once. Only the tokens and the number of writes that choices have given up may be missing.
func (w *writer) check(lines, givenUp []string, leftOut int) error {
	got, err := w.shareIn(lines)
	if err != nil {
		return err
	}
	gone := without(givenUp, got.tokens)
	possible := w.possibleShares(leftOut)
	for _, want := range possible {
		if maps.Equal(got.rows, want.rows) && got.count == want.count && slices.Equal(got.tokens, without(want.tokens, gone)) {
			return nil
		}
	}
	return fmt.Errorf("of writer %d, the office has\n %+v, want one of\n%+v\ngiven up: %v", w.number, got, possible, givenUp)
}

func without(list, others []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(token string) bool { return slices.Contains(others, token) })
}
