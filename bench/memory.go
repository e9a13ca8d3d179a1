package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

const itemsSource = `DIALECT 2;
CREATE TABLE item (id INTEGER PRIMARY KEY, name TEXT NOT NULL, n INTEGER NOT NULL DEFAULT 0);
CREATE ACTION fill(:from INTEGER, :to INTEGER) OWNER AS BEGIN
  INSERT INTO item SELECT i, 'the item with the number ' || i, 0
  FROM (WITH RECURSIVE r(i) AS (SELECT :from UNION ALL SELECT i + 1 FROM r WHERE i < :to) SELECT i FROM r);
END;`

const itemsMigration = `DIALECT 2;
CREATE TABLE item (id INTEGER PRIMARY KEY, title TEXT NOT NULL, n INTEGER NOT NULL DEFAULT 0);
MIGRATION FROM 1 AS BEGIN INSERT INTO item SELECT id, name, n + 1 FROM old.item; END;`

// memory measures the time and the peak memory of commands that pass over all rows of a table.
func memory(b *bench) {
	const rowsPerCall = 100_000
	rows, s := cmp.Or(b.count, 1_000_000), newShell(b, build(b))
	check(os.WriteFile(filepath.Join(s.dir, "shop.sql"), []byte(itemsSource), 0o600))
	check(os.WriteFile(filepath.Join(s.dir, "new.sql"), []byte(itemsMigration), 0o600))
	steps(s, "init .", "deploy shop.sql --yes")
	for from := 1; from <= rows; from += rowsPerCall {
		steps(s, fmt.Sprintf("call shop.fill from=%d to=%d --gas 50000000", from, min(rows, from+rowsPerCall-1)))
	}
	measure := func(what string, args ...string) {
		cmd := exec.Command(s.bin, args...)
		cmd.Dir, cmd.Env, cmd.Stderr = s.dir, s.env, os.Stderr
		took := repeat(1, func() { check(cmd.Run()) })
		cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		figure(fmt.Sprintf("%s, %d rows", what, rows), fmt.Sprintf("%d MB", peakMemory(cmd.ProcessState)/1e6), fmt.Sprintf("%.1f s; CPU %.1f s", took.Seconds(), cpu.Seconds()))
	}
	measure("migration", "deploy", "new.sql", "--name", "shop", "--replaces", "1", "--yes")
	steps(s, "switch -c side")
	measure("update", "sql", "UPDATE shop.item SET n = n + 1")
	measure("diff", "diff", "main", "side")
	steps(s, "switch main")
	s.run("sql", "UPDATE shop.item SET title = 'tea' WHERE id = 1")
	steps(s, "branch replayed")
	measure("merge by cell", "merge", "side", "--consistent")
	measure("revert of the merge", "revert", "main")
	measure("clone of all that", "clone", ".", filepath.Join(b.fresh(), "copy"))
	measure("verify --full of all that", "verify", "--full")
	measure("merge by replay", "merge", "side", "--into", "replayed", "--automatic")
	measure("add a column", "sql", "ALTER TABLE shop.item ADD COLUMN stock INTEGER NOT NULL DEFAULT 7")
	measure("delete", "sql", "DELETE FROM shop.item")
}
