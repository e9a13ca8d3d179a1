package sqltype

import (
	"slices"
	"testing"
)

func triggerWith(body string) *Trigger {
	return TriggerOf("CREATE TRIGGER x AFTER INSERT ON sale BEGIN " + body + "; END")
}

func TestTriggersOfSQLiteFiles(t *testing.T) {
	for sql, event := range map[string]string{
		`CREATE TEMP TRIGGER IF NOT EXISTS main."begin" /* delete */ UPDATE OF [a b], 'c' ON main.t BEGIN SELECT 1; END;`: "update",
		`create trigger "update" instead of delete on v for each row begin select raise(ignore); end`:                     "delete",
		`CREATE TRIGGER x BEFORE INSERT ON t BEGIN SELECT CASE WHEN new.a NOT NULL THEN RAISE(ROLLBACK, 'end;') END; END`: "insert",
		`CREATE TRIGGER x AFTER DELETE ON t BEGIN INSERT INTO 'fts'(fts, rowid, a) VALUES ('delete', old.id, old.a); END`: "delete",
		`CREATE TRIGGER größe AFTER INSERT ON t BEGIN UPDATE u SET a = CAST(b AS INT(11)), at = date('now'); END`:         "insert",
	} {
		if got := TriggerOf(sql); got.IsUnknown || got.Event != event {
			t.Errorf("%s: got %+v", sql, got)
		}
	}
}

func TestOnlyAMergeIsLenient(t *testing.T) {
	for _, sql := range []string{
		`CREATE TEMP TRIGGER x AFTER INSERT ON t BEGIN SELECT 1; END`,
		`CREATE TRIGGER IF NOT EXISTS x AFTER INSERT ON t BEGIN SELECT 1; END`,
		`CREATE TRIGGER main.x AFTER INSERT ON t BEGIN SELECT 1; END`,
		`CREATE TRIGGER x AFTER INSERT ON t BEGIN SELECT CAST(1 AS VARCHAR(0)); END`,
	} {
		p := newParser(sql)
		p.trigger()
		if !p.failed || TriggerOf(sql).IsUnknown {
			t.Errorf("%s: the strict parser has failed: %v", sql, p.failed)
		}
	}
}

func TestWhatATriggerReads(t *testing.T) {
	for rest, want := range map[string]struct{ isConditional, needsOtherRows bool }{
		`BEGIN UPDATE u SET n = 1 WHERE id = new.id; END`:             {false, false},
		`BEGIN INSERT INTO u SELECT new.id, 'from where'; END`:        {false, false},
		`BEGIN INSERT INTO u SELECT new.id WHERE new.a; END`:          {true, false},
		`BEGIN UPDATE u SET n = (SELECT count(*) FROM u); END`:        {false, true},
		`BEGIN DELETE FROM u WHERE id = new.id; END`:                  {false, true},
		`WHEN new.a IS DISTINCT FROM 1 BEGIN UPDATE u SET n = 1; END`: {true, false},
		`WHEN new.a IN w BEGIN UPDATE u SET n = 1; END`:               {true, true},
	} {
		got := TriggerOf("CREATE TRIGGER x AFTER INSERT ON t " + rest)
		if got.IsUnknown || got.IsConditional != want.isConditional || got.NeedsOtherRows != want.needsOtherRows {
			t.Errorf("%s: got %+v", rest, got)
		}
	}
}

func TestWhatATriggerMentions(t *testing.T) {
	got := TriggerOf(`CREATE TRIGGER x AFTER UPDATE ON t WHEN new.a BEGIN UPDATE "U" SET b = NEW."Ä" || 'c' WHERE old.d; END`)
	for name, want := range map[string]bool{"u": true, "B": true, "Ä": true, "d": true, "a": false, "c": false, "t": false, "set": false} {
		if got.Mentions(name) != want {
			t.Errorf("mentions %s: %v", name, !want)
		}
	}
	if !got.When.Mentions("a") || !slices.Equal(got.NewColumns, []string{"Ä"}) {
		t.Errorf("got %+v", got)
	}
}

func TestCountersOfATrigger(t *testing.T) {
	for body, want := range map[string]bool{
		`UPDATE total SET n = n + 1`:                                          true,
		`UPDATE "Total" SET m = 0, [N] = n - old.qty + new.qty * 2`:           true,
		`UPDATE total SET n = n`:                                              false,
		`UPDATE total SET n = n * 2 + 1`:                                      false,
		`UPDATE total SET n = n + 1 > 2`:                                      false,
		`UPDATE total SET n = new.n + 1`:                                      false,
		`UPDATE total SET m = n + 1`:                                          false,
		`UPDATE other SET n = n + 1`:                                          false,
		`UPDATE OR IGNORE total SET n = n + 1`:                                false,
		`INSERT INTO total VALUES (1, 1) ON CONFLICT DO UPDATE SET n = n + 1`: false,
	} {
		if got := triggerWith(body); got.IsUnknown || got.AddsTo("total", "n") != want {
			t.Errorf("%s: adds: %v", body, !want)
		}
	}
}

func TestInsertedCells(t *testing.T) {
	for body, want := range map[string][]string{
		`INSERT INTO log VALUES (max(1, 2), new.id)`:                                {"id"},
		`REPLACE INTO log (sale, at) SELECT OLD.rowid, 1 WHERE old.qty > 0`:         {"rowid"},
		`INSERT INTO log (sale) VALUES (new.id); INSERT INTO log (sale) VALUES (7)`: {"id", ""},
		`INSERT INTO log (sale) VALUES (new.id + 1)`:                                {""},
		`INSERT INTO log (sale) VALUES (NULL)`:                                      nil,
		`INSERT INTO log (at, note) VALUES (1, new.id)`:                             nil,
		`INSERT INTO log (sale) SELECT id FROM sale`:                                nil,
		`INSERT INTO log DEFAULT VALUES`:                                            nil,
		`INSERT INTO other VALUES (1, new.id)`:                                      nil,
	} {
		if got := triggerWith(body).InsertedCells("Log", "Sale", 1); !slices.Equal(got, want) {
			t.Errorf("%s: got %q", body, got)
		}
	}
}

func TestAnUnreadableTriggerMayDoAnything(t *testing.T) {
	got := triggerWith(`UPDATE total SET n = n + 1; UPDATE (`)
	isCautious := got.Mentions("a") && got.When.Mentions("a") && got.IsConditional && got.NeedsOtherRows
	if !got.IsUnknown || !isCautious || got.AddsTo("total", "n") {
		t.Errorf("got %+v", got)
	}
}

func FuzzTriggerOf(f *testing.F) {
	f.Add(`CREATE TRIGGER x AFTER UPDATE OF a ON u WHEN new.a IN w BEGIN UPDATE t SET n = n - old.a + new.a; DELETE FROM t; END`)
	f.Add(`CREATE TEMP TRIGGER IF NOT EXISTS x INSERT ON u BEGIN INSERT INTO t (n) SELECT new.a WHERE 1; SELECT RAISE(FAIL, 'x'); END`)
	f.Fuzz(func(t *testing.T, sql string) {
		got := TriggerOf(sql)
		writes := got.AddsTo("t", "n") || got.InsertedCells("t", "n", 0) != nil
		if writes && !got.Mentions("t") {
			t.Errorf("%q writes a table without mentioning it", sql)
		}
	})
}
