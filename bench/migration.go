package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

// migrationStatements returns a schema as large applications install it: each table with its indexes, and then all foreign keys.
// With 190 tables it has about 640 statements, as that of Zabbix does.
func migrationStatements(tables int) []string {
	random := rand.New(rand.NewPCG(1, 1))
	types := []string{"integer DEFAULT '0' NOT NULL", "varchar(255) DEFAULT '' NOT NULL", "bigint NULL", "text DEFAULT '' NOT NULL"}
	var statements, keys []string
	for t := range tables {
		columns := []string{"id bigint NOT NULL", "parent_0 bigint NOT NULL", "parent_1 bigint NULL"}
		for c := range 1 + random.IntN(9) {
			columns = append(columns, fmt.Sprintf("column_%d %s", c, types[random.IntN(len(types))]))
		}
		statements = append(statements, fmt.Sprintf("CREATE TABLE table_%d (%s, PRIMARY KEY (id))", t, strings.Join(columns, ", ")))

		parents := 1
		if t%5 == 0 {
			parents = 2
		}
		for p := range min(parents, t) {
			statements = append(statements, fmt.Sprintf("CREATE INDEX table_%d_%d ON table_%[1]d (parent_%[2]d)", t, p))
			keys = append(keys, fmt.Sprintf("ALTER TABLE ONLY table_%d ADD CONSTRAINT c_%[1]d_%d FOREIGN KEY (parent_%[2]d) REFERENCES table_%d (id) ON DELETE CASCADE",
				t, p, random.IntN(1+t/3)))
		}
	}
	return append(statements, keys...)
}

// migrate sends statements one after another, and returns how long they have taken.
func migrate(url string, statements []string) time.Duration {
	ctx := context.Background()
	conn := must(pgx.Connect(ctx, url))
	took := repeat(1, func() {
		for _, sql := range statements {
			must(conn.Exec(ctx, sql))
		}
	})
	check(conn.Close(ctx))
	return took.Round(time.Millisecond)
}

// migration measures a long migration at the SQL port beside PostgreSQL, and the verification of its blocks.
func migration(b *bench) {
	statements := migrationStatements(cmp.Or(b.count, 190))
	bin, pg := build(b), startPostgres(b)
	ways := []struct {
		name string
		sent []string
	}{
		{"one at a time", statements},
		{"in one transaction", slices.Concat([]string{"BEGIN"}, statements, []string{"COMMIT"})},
	}

	for i, way := range ways {
		name := fmt.Sprintf("%d DDL statements, %s", len(statements), way.name)
		s := newShell(b, bin)
		s.run("init", ".")
		secret := regexp.MustCompile(`://app:(\w+)@`).FindStringSubmatch(s.run("token", "new", "app", "--schema", "app"))
		at, stop := serveSQL(s)
		b.stops = append(b.stops, func() { stop() })

		took := migrate("postgresql://app:"+secret[1]+at, way.sent)
		figure("aergo-git: "+name, took, fmt.Sprint(stop().Round(time.Millisecond), " of the server's CPU time"))
		figure("aergo-git: verify --full of these blocks", repeat(1, func() { s.run("verify", "--full") }).Round(time.Millisecond), "")

		if pg != nil {
			database := fmt.Sprint("migration_", i)
			must(pg.do("createdb", "-h", "localhost", "-U", "bench", database))
			figure("PostgreSQL: "+name, migrate(pg.url(database), way.sent), "")
		}
	}
}
