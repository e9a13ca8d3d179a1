package importer

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// tables adds the ordinary tables of a database.
func (s *sqliteSource) tables(_ context.Context, d *Draft) error {
	// A view of such a name would run in place of SQLite's own table.
	taken, err := s.query("SELECT name FROM sqlite_schema WHERE lower(name) GLOB 'pragma_*'")
	if err == nil && len(taken) > 0 {
		err = fault.New(fault.ImportRefused, "", "%s has a table or view called %s, which is a name of SQLite", s.name, short(taken[0][0]))
	}
	if err != nil {
		return err
	}
	list, err := s.query(`SELECT name, type, wr FROM pragma_table_list
		WHERE schema = 'main' AND type IN ('table', 'virtual') AND name NOT GLOB 'sqlite_*' ORDER BY name`)
	if err != nil {
		return err
	}
	var all, wanted []string
	for _, r := range list {
		all = append(all, r[0])
		switch {
		case len(s.only) > 0 && !containsFold(s.only, r[0]):
		case r[1] == "virtual":
			d.note("table "+short(r[0]), "left out: it is a virtual table; copy its rows into an ordinary table to import them")
		default:
			wanted = append(wanted, r[0])
			d.Tables = append(d.Tables, &Table{From: r[0], line: "row", rowid: "_rowid_", fixed: r[2] == "1"})
		}
	}
	for _, name := range s.only {
		if !containsFold(all, name) {
			return fault.New(fault.NoSuchTable, "Its tables: "+strings.Join(all, ", "), "%s has no table %s", s.name, name)
		}
	}
	for i, name := range rename("table", wanted...) {
		d.Tables[i].Name = name
		if err := s.columns(d, d.Tables[i]); err != nil {
			return err
		}
	}
	return nil
}

func containsFold(list []string, name string) bool {
	return slices.ContainsFunc(list, func(x string) bool { return strings.EqualFold(x, name) })
}

// columns reads the columns of a table and its primary key. In dialect 1 the declared type is used only for a column without
// values, but DECIMAL(10,2) says how many decimals later files may have.
func (s *sqliteSource) columns(d *Draft, t *Table) error {
	rows, err := s.query(`SELECT name, hidden, "notnull", iif(type GLOB '*[, ][1-9])', substr(type, -2, 1), '0'),
		CASE WHEN type LIKE '%INT%' OR type LIKE '%BOOL%' THEN 'INTEGER' WHEN type LIKE '%BLOB%' THEN 'BLOB' ELSE 'TEXT' END,
		iif(type = 'INTEGER', (SELECT sql FROM sqlite_schema WHERE type = 'table' AND name = ?1), ''), type, pk
		FROM pragma_table_xinfo(?1)`, t.From)
	if err != nil {
		return err
	}
	from := slicesx.Map(rows, func(r []string) string { return r[0] })
	for i, name := range rename("column", from...) {
		c := Column{From: from[i], Name: name, computed: rows[i][1] != "0", NotNull: rows[i][2] != "0", Type: rows[i][4]}
		c.seen.after, c.scaled = int(rows[i][3][0]-'0'), aergosql.UnitsOf(rows[i][5]).Scale(t.From, c.From)
		if d.Dialect > 1 {
			c.declare(d, rows[i][6], rows[i][7] != "0", rows[i][5])
		}
		t.Columns = append(t.Columns, c)
		if c.computed {
			s.conn.Limit(sqlite.LimitLength, limitsOf(1).row) // instr takes time quadratic in the length, and cannot be interrupted
			d.note(t.Name+"."+name, "is a generated column in the file; the draft stores its values")
		}
	}
	key, err := s.query("SELECT group_concat(name, char(0) ORDER BY pk) FROM pragma_table_xinfo(?1) WHERE pk > 0", t.From)
	if err == nil {
		t.Key = t.named(key[0][0])
	}
	return err
}

// declare takes over what an SQLite file declares about a column. create is the SQL of the table if the type is INTEGER.
func (c *Column) declare(d *Draft, typeName string, inKey bool, create string) {
	declared := declaredType(typeName)
	if c.scaled > 0 {
		declared, _ = roomy(0, c.scaled)
		c.shift, c.scaled = c.scaled, 0
	}
	c.seen.after, c.guess = 0, d.newGuess(declared)
	if !inKey {
		return
	}
	if _, words := wordsOf(create); containsFold(words, "autoincrement") {
		c.generator = identity
	}
}

// named converts names of columns in the file, with a NUL between them, to names in the draft.
func (t *Table) named(from string) (list []string) {
	for _, f := range strings.Split(from, "\x00") {
		if i := slices.IndexFunc(t.Columns, func(c Column) bool { return strings.EqualFold(c.From, f) }); i >= 0 {
			list = append(list, t.Columns[i].Name)
		}
	}
	return list
}

// complete adds keys, constraints, indexes, views and triggers, and lists the SQL that the user must translate by hand.
func (s *sqliteSource) complete(ctx context.Context, d *Draft) error {
	if err := s.addKeysAndObjects(ctx, d); err != nil {
		return err
	}
	return s.leftOut(d)
}

// addKeysAndObjects adds what the database has beside its columns, and orders the tables by their foreign keys.
func (s *sqliteSource) addKeysAndObjects(ctx context.Context, d *Draft) error {
	for _, t := range d.Tables {
		if t.noKey != "" {
			d.note("table "+t.Name, "its PRIMARY KEY is left out: in some row it %s; the rowid is the key", t.noKey)
		}
		if t.Key == nil {
			t.numberRows("is the rowid of the file")
		}
		if err := s.unique(d, t); err != nil {
			return err
		}
	}
	if err := d.compile(ctx); err != nil {
		return err
	}

	if err := s.objects(ctx, d); err != nil {
		return err
	}
	for _, t := range d.Tables {
		if err := s.foreign(d, t); err != nil {
			return err
		}
	}
	d.dropUnfitForeignKeys(ctx)
	d.order()
	return nil
}

// unique adds the UNIQUE constraints, among them a PRIMARY KEY that is not the key.
func (s *sqliteSource) unique(d *Draft, t *Table) error {
	list, err := s.query(`SELECT group_concat(i.name, char(0) ORDER BY i.seqno) FROM pragma_index_list(?1) AS l, pragma_index_xinfo(l.name) AS i
		WHERE i.key AND l.origin <> 'c' GROUP BY l.seq ORDER BY l.seq DESC`, t.From)
	for _, x := range list {
		columns := t.named(x[0])
		switch sql := "UNIQUE (" + aergosql.Names(columns...) + ")"; {
		case slices.Equal(columns, t.Key):
		case slices.ContainsFunc(columns, func(name string) bool { return t.Columns[t.index(name)].seen.mixed() }):
			d.note("table "+t.Name, "%s is left out: a column has numbers and texts, and the draft stores both as texts, so 1 and '1' are equal", sql)
		default:
			t.Unique = append(t.Unique, sql)
		}
	}
	return err
}

// objects adds the indexes, views and triggers that mean the same in the draft, word for word and in the order
// in which they were made.
func (s *sqliteSource) objects(ctx context.Context, d *Draft) error {
	changed := map[string]bool{} // original names of things that have another name or meaning in the draft
	mixed := map[string]bool{}   // of these, columns in which values that differed may be equal now
	typed := map[string]bool{}   // columns with a type that SQLite lacks
	for _, t := range d.Tables {
		if t.Name != strings.ToLower(t.From) || t.Columns[0].field == numberOfRow { // an INSERT without a number fails now
			changed[strings.ToLower(t.From)] = true
		}
		for _, c := range t.Columns {
			from := strings.ToLower(c.From)
			mixed[from] = mixed[from] || c.seen.mixed()
			scaled := c.seen.has[fraction] && (d.Dialect == 1 || c.shift > 0 || c.kind() == sqlvalue.Text)
			changed[from] = changed[from] || mixed[from] || scaled || c.computed || c.Name != from
			typed[from] = typed[from] || c.kind() > sqlvalue.Blob && c.kind() != sqlvalue.Real
		}
	}
	rows, err := s.query("SELECT type, name, sql FROM sqlite_schema WHERE type <> 'table' AND sql IS NOT NULL ORDER BY type = 'trigger', type = 'view', rowid")
	var same []Object
	for _, r := range rows[:min(len(rows), limitsOf(d.Dialect).objects)] {
		sql, words := wordsOf(r[2])
		// An index on plain columns still works if their form has changed, unless it is UNIQUE and distinct values became equal.
		index, unique := r[0] == "index" && !slices.Contains(words, "WHERE"), slices.Contains(words, "UNIQUE")
		if !slices.ContainsFunc(words, func(w string) bool { return changed[w] && !index || mixed[w] && unique }) {
			same = append(same, Object{r[0], r[1], sql})
		}
	}
	addFitting(ctx, d, &d.Objects, same)
	d.generateKeysForTriggers()
	for _, o := range d.Objects {
		_, words := wordsOf(o.SQL)
		if i := slices.IndexFunc(words, func(w string) bool { return typed[w] }); i >= 0 && o.Type != "index" {
			d.note(o.Type+" "+short(o.Name), "check it: %s now has a type, which decides how its values compare and divide", short(words[i]))
		}
	}
	return err
}

// wordsOf gives a statement without a comment at its end, its names in small letters and its keywords in
// capitals. FROM does not refer to a column called "from".
func wordsOf(sql string) (statement string, words []string) {
	end := 0
	for _, t := range aergosql.Split(sql) {
		word := strings.ToLower(sql[t.Start:t.End])
		switch {
		case t.Kind == aergosql.Quoted:
			words = append(words, strings.ReplaceAll(word[1:len(word)-1], `""`, `"`))
		case t.Kind == aergosql.Word && (aergosql.ReservedWord(word) || word == "begin" || word == "end"):
			words = append(words, strings.ToUpper(word))
		case t.Kind == aergosql.Word:
			words = append(words, word)
		}
		end = t.End
	}
	return sql[:end], words
}

// foreign adds the foreign keys that fit the draft and that no row of the file violates.
func (s *sqliteSource) foreign(d *Draft, t *Table) error {
	keys, err := s.query(`SELECT f."table", group_concat(f."from", char(0) ORDER BY seq), group_concat(coalesce(f."to", p.name), char(0) ORDER BY seq),
		iif(on_delete = 'NO ACTION', '', ' ON DELETE ' || on_delete) || iif(on_update = 'NO ACTION', '', ' ON UPDATE ' || on_update), id,
		(SELECT sql LIKE '%COLLATE%' FROM sqlite_schema WHERE type = 'table' AND name = f."table" COLLATE NOCASE)
		FROM pragma_foreign_key_list(?1) AS f LEFT JOIN pragma_table_xinfo(f."table") AS p ON f."to" IS NULL AND p.pk = seq + 1
		GROUP BY id ORDER BY id DESC`, t.From)
	for _, k := range keys {
		from := t.named(k[1])
		why := "that table is not imported"
		if i := slices.IndexFunc(d.Tables, func(x *Table) bool { return strings.EqualFold(x.From, k[0]) }); i >= 0 {
			parent := d.Tables[i]
			to := parent.named(k[2])
			if why = s.unfit(t, parent, from, to, k[4], k[5] == "1"); why == "" {
				sql := fmt.Sprintf("FOREIGN KEY (%s) REFERENCES %s (%s)%s", aergosql.Names(from...), aergosql.Name(parent.Name), aergosql.Names(to...), k[3])
				t.Foreign = append(t.Foreign, ForeignKey{SQL: sql, Parent: parent})
				continue
			}
		}
		d.note("table "+t.Name, "FOREIGN KEY (%s) REFERENCES %s is left out: %s", aergosql.Names(from...), short(k[0]), why)
	}
	return err
}

// dropUnfitForeignKeys leaves out the foreign keys with which the draft does not compile, as when the UNIQUE index of the other
// table is left out.
func (d *Draft) dropUnfitForeignKeys(ctx context.Context) {
	if d.compile(ctx) == nil {
		return
	}
	all := make([][]ForeignKey, len(d.Tables))
	for i, t := range d.Tables {
		all[i], t.Foreign = t.Foreign, nil
	}
	for i, t := range d.Tables {
		for _, f := range addFitting(ctx, d, &t.Foreign, all[i]) {
			d.note("table "+t.Name, "%s is left out: the contract does not compile with it", f.SQL)
		}
	}
}

// unfit says why a foreign key, by its id in the file, does not fit the draft. collated tells whether the other
// table has a COLLATE.
func (s *sqliteSource) unfit(t, parent *Table, from, to []string, id string, collated bool) string {
	for i := range min(len(from), len(to)) {
		a, b := t.Columns[t.index(from[i])], parent.Columns[parent.index(to[i])]
		switch {
		case a.kind() != b.kind() || a.Scale != b.Scale:
			return fmt.Sprintf("%s and %s are stored in different forms", a.Name, b.Name)
		case b.seen.mixed():
			return b.Name + " has numbers and texts, and the draft stores both as texts, so 1 and '1' are equal"
		case b.kind() == sqlvalue.Text && collated:
			return "the other table has a COLLATE, and texts that were equal there may differ now"
		}
	}
	broken, err := s.query("SELECT count(*) FROM pragma_foreign_key_check(?1) WHERE fkid = CAST(?2 AS INTEGER)", t.From, id)
	switch {
	case err != nil: // the columns of the other table are no key
		return err.Error()
	case broken[0][0] != "0":
		return "violated by rows of the file: " + broken[0][0]
	}
	return ""
}

// order puts parents first. A foreign key to the same table, or one that closes a circle, is deployed
// after the rows.
func (d *Draft) order() {
	var sorted []*Table
	seen := map[*Table]bool{}
	var add func(t *Table)
	add = func(t *Table) {
		if seen[t] {
			return
		}
		seen[t] = true
		for i := range t.Foreign {
			add(t.Foreign[i].Parent)
			t.Foreign[i].Late = !slices.Contains(sorted, t.Foreign[i].Parent)
		}
		sorted = append(sorted, t)
	}
	for _, t := range d.Tables {
		add(t)
	}
	d.Tables = sorted
}

// notTranslated finds the SQL of a file that is not in the draft: the clauses ?3 of the tables ?1, and indexes, views
// and triggers other than ?2. All are JSON arrays.
const notTranslated = `SELECT what || ' (' || group_concat(name, ', ' ORDER BY name) || ')' FROM (
	SELECT w.key AS place, w.value AS what, lower(name) AS name FROM sqlite_schema, json_each(?3) AS w
		WHERE name IN (SELECT value FROM json_each(?1)) AND upper(sql) GLOB '*[^A-Z_"[' || char(96) || ']' || w.value || '[^A-Z_]*'
	UNION ALL SELECT 4, type, name FROM sqlite_schema
		WHERE type <> 'table' AND sql IS NOT NULL AND type || name NOT IN (SELECT value FROM json_each(?2)))
	GROUP BY what ORDER BY min(place), what`

// leftOut names the SQL of the file that is not in the draft, in one line.
func (s *sqliteSource) leftOut(d *Draft) error {
	tables, objects := []any{}, []any{}
	for _, t := range d.Tables {
		tables = append(tables, t.From)
	}
	for _, o := range d.Objects {
		objects = append(objects, o.Type+o.Name)
	}
	clauses := []any{"CHECK", "DEFAULT", "COLLATE"}
	if d.Dialect == 1 {
		clauses = append(clauses, "AUTOINCREMENT")
	}
	rows, err := s.query(notTranslated, string(toJSON(tables)), string(toJSON(objects)), string(toJSON(clauses)))
	if list := append(slices.Concat(rows...), s.lacks...); len(list) > 0 {
		d.note("", "not translated: %s. Add them by hand; %s shows their SQL", strings.Join(list, ", "), s.shows)
	}
	return err
}
