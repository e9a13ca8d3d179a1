package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const (
	itemTable = "CREATE TABLE app.item (id INTEGER PRIMARY KEY, name TEXT, note TEXT, price DECIMAL(8,2) CHECK (price >= 0));"
	itemRows  = "INSERT INTO item (id, name, price) VALUES (1, 'a', 1), (2, 'b', 2), (3, 'c', 3), (4, 'd', 4), (5, 'e', 5);"

	ourNames   = "UPDATE item SET name = 'our ' || id WHERE id IN (1, 2, 3, 4, 5)"
	theirNames = "UPDATE item SET name = 'their 1', note = 'x' WHERE id = 1\n\nUPDATE item SET name = 'their 2', note = 'y' WHERE id = 2\n\n" +
		"UPDATE item SET name = 'their ' || id WHERE id IN (3, 4, 5)"
)

// divergedItems is diverge for a contract.
func divergedItems(t *testing.T, schema, ours, theirs string) site {
	s := newSite(t)
	s.aergo("sql", "--yes", schema+itemRows)
	s.aergo("branch", "other")
	s.aergo("sql", "--yes", ours)
	for sql := range strings.SplitSeq(theirs, "\n\n") {
		s.aergo("sql", "--yes", "--branch", "other", sql)
	}
	return s
}

func (s site) conflictsFolder() string { return filepath.Join(s.dir, ".aergo", "work", "conflicts") }

// storedConflicts returns the path and content of the cache, or "". It has the time of its plan, so each plan changes it.
func (s site) storedConflicts() (path, content string) {
	paths, err := filepath.Glob(filepath.Join(s.conflictsFolder(), "*"))
	s.must(err)
	if len(paths) == 0 {
		return "", ""
	}
	data, err := os.ReadFile(paths[0])
	s.must(err)
	return paths[0], string(data)
}

// listsAsPlanned runs a command, checks whether it makes a plan, and compares its output with the conflicts of a new plan.
func (s site) listsAsPlanned(plans bool, args ...string) string {
	s.Helper()
	_, before := s.storedConflicts()
	got, _ := s.try(args...)
	path, after := s.storedConflicts()
	if path == "" || (before != after) != plans {
		s.Fatalf("%v: cache %q, has planned: %v\n%s", args, path, before != after, got)
	}

	s.must(os.RemoveAll(s.conflictsFolder()))
	list := []string{"conflicts"}
	if args[len(args)-1] == "--json" {
		list = append(list, "--json")
	}
	want, _ := s.try(list...)
	s.equal(strings.Join(args, " "), got, want)
	s.must(os.WriteFile(path, []byte(after), 0o600))
	return got
}

func TestIndependentChoicesNeedNoPlan(t *testing.T) {
	sites := map[string]func(*testing.T) site{
		"contract": func(t *testing.T) site { return divergedItems(t, itemTable, ourNames, theirNames) },
		"file": func(t *testing.T) site {
			s := tracked(t, strings.Replace(itemTable, "app.", "", 1)+itemRows)
			s.diverge(ourNames, strings.ReplaceAll(theirNames, "\n\n", ";"))
			return s
		},
	}
	for kind, newSite := range sites {
		for _, command := range []string{"merge other", "merge other --consistent", "cherry-pick ..other", "rebase main"} {
			t.Run(kind+" "+command, func(t *testing.T) {
				s := newSite(t)
				main, other := "--ours", "--theirs"
				if strings.HasPrefix(command, "rebase") {
					s.aergo("switch", "other")
					main, other = other, main
				}
				s.refuses("conflict", strings.Fields(command)...)

				s.listsAsPlanned(false, "conflicts")
				s.listsAsPlanned(false, "resolve", other, "app.item[1]")
				s.listsAsPlanned(false, "resolve", main, "app.item[2]")
				s.listsAsPlanned(false, "resolve", "--set", "app.item[3].name=new")
				s.listsAsPlanned(true, "conflicts", "--json")
				s.listsAsPlanned(false, "conflicts", "--json")
				s.listsAsPlanned(true, "resolve", main, "app.item[4]", "--json")
				s.refuses("2 conflicts", "resolve", "--undo", "app.item[4]")

				s.aergo("resolve", other)
				names := s.aergo("query", "--format", "csv", "SELECT name FROM item ORDER BY id")
				s.equal("the names", names, "name\ntheir 1\nour 2\nnew\ntheir 4\ntheir 5\n")
				path, _ := s.storedConflicts()
				s.equal("the cache of a completed merge", path, "")
			})
		}
	}
}

func TestDependentChoicesArePlanned(t *testing.T) {
	const trigger = "CREATE TRIGGER copies AFTER UPDATE OF name ON item BEGIN UPDATE item SET note = NEW.name WHERE id = 5; END;"
	const prices = "UPDATE item SET price = 9.5 WHERE id IN (1, 2, 3)"
	for name, c := range map[string]struct{ schema, ours, theirs, choice string }{
		"unique column": {strings.Replace(itemTable, "name TEXT", "name TEXT UNIQUE", 1), ourNames, theirNames, "app.item[1].name=our 2"},
		"unique index":  {itemTable + "CREATE UNIQUE INDEX one ON item (name);", ourNames, theirNames, "app.item[1].name=our 2"},
		"check of two":  {strings.Replace(itemTable, "note TEXT", "note TEXT CHECK (note <> name)", 1), ourNames, theirNames, "app.item[1].name=x"},
		"own check":     {itemTable, strings.Replace(prices, "9", "8", 1), prices, "app.item[1].price=-1"},
		"trigger":       {itemTable + trigger, ourNames, theirNames, "app.item[1].name=new"},
		"later copy":    {itemTable, ourNames, theirNames + "\n\nUPDATE item SET note = name WHERE id = 1", "app.item[1].name=new"},
		"later filter":  {itemTable, ourNames, theirNames + "\n\nDELETE FROM item WHERE name = 'new'", "app.item[1].name=new"},
	} {
		t.Run(name, func(t *testing.T) {
			s := divergedItems(t, c.schema, c.ours, c.theirs)
			s.refuses("conflict", "cherry-pick", "..other")
			s.listsAsPlanned(false, "conflicts")
			s.listsAsPlanned(true, "resolve", "--set", c.choice)
			s.listsAsPlanned(false, "conflicts")
		})
	}
}

func TestStoredConflictsAreOnlyACache(t *testing.T) {
	s := divergedItems(t, itemTable, ourNames, theirNames)
	s.refuses("conflict", "merge", "other")

	path, content := s.storedConflicts()
	s.must(os.WriteFile(path, []byte(strings.ReplaceAll(content, "our 1", "bad 1")), 0o600))
	s.listsAsPlanned(true, "conflicts")
	s.listsAsPlanned(true, "resolve", "--set", "app.item[1].note=without a conflict")

	// A crash, or an earlier release, may leave the file of an earlier head.
	s.aergo("sql", "UPDATE item SET name = 'corrected' WHERE id = 2")
	s.must(os.MkdirAll(s.conflictsFolder(), 0o700))
	s.must(os.WriteFile(path, []byte(content), 0o600))
	s.refuses("corrected", "conflicts")
	if _, err := os.Stat(path); err == nil {
		t.Error("the outdated file stays")
	}
}
