package cli_test

import "testing"

func TestARestoreFollowsTheRenamesOfAFile(t *testing.T) {
	tagged := func(t *testing.T, commits ...string) site {
		s := tracked(t, `CREATE TABLE client (id INTEGER PRIMARY KEY, phone); INSERT INTO client VALUES (1, 'desk 1'), (2, 'desk 2');
			CREATE TABLE deal (id INTEGER PRIMARY KEY, client REFERENCES client); INSERT INTO deal VALUES (1, 2)`)
		s.aergo("tag", "good")
		for _, sql := range commits {
			s.commit(sql)
		}
		return s
	}
	t.Run("a column whose name is used again", func(t *testing.T) {
		s := tagged(t, "ALTER TABLE client RENAME phone TO desk; ALTER TABLE client ADD phone", "UPDATE client SET phone = 'mobile', desk = ''")
		s.aergo("restore", "good", "--yes")
		s.has("SELECT desk, phone FROM client", "desk 1|mobile, desk 2|mobile")
	})
	t.Run("a table", func(t *testing.T) {
		s := tagged(t, "ALTER TABLE client RENAME TO buyer", "DELETE FROM buyer WHERE id = 1")
		s.aergo("restore", "good", "--deleted", "--yes")
		s.has("SELECT phone FROM buyer", "desk 1, desk 2")
		s.has("SELECT name FROM sqlite_schema WHERE name = 'client'", "")
	})
	t.Run("a table in which a number is used again", func(t *testing.T) {
		s := tagged(t, "ALTER TABLE client RENAME TO buyer", "DELETE FROM deal; DELETE FROM buyer WHERE id = 2", "INSERT INTO buyer (phone) VALUES ('new')")
		s.refuses("would get another parent", "restore", "good", "--deleted", "--yes")
	})
}

func TestARestoredRowKeepsItsRowidUnlessThatIsTaken(t *testing.T) {
	s := tracked(t, "CREATE TABLE site (code TEXT PRIMARY KEY); INSERT INTO site VALUES ('a'), ('b'), ('c'), ('d')")
	s.commit("DELETE FROM site WHERE code <> 'b'; INSERT INTO site VALUES ('new')")
	s.aergo("restore", "HEAD~1", "--deleted", "--yes")
	s.has("SELECT rowid, code FROM site ORDER BY rowid", "1|a, 2|b, 3|new, 4|d, 5|c")
}

func TestARestoreFindsTheDeletedRowsAfterAVacuum(t *testing.T) {
	s := tracked(t, "CREATE TABLE note (body); INSERT INTO note VALUES ('x'), ('y'), ('y'), ('z'), ('last')")
	s.commit("DELETE FROM note WHERE rowid IN (1, 2, 5); VACUUM")
	s.aergo("restore", "HEAD~1", "--deleted", "--yes")
	s.has("SELECT body FROM note ORDER BY body", "last, x, y, y, z")
}
