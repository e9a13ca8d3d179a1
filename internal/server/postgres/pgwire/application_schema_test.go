package pgwire_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// runClient runs a client program, and returns its output.
func runClient(t *testing.T, input, program string, args ...string) string {
	t.Helper()
	if os.Getenv("AERGO_REQUIRE_ALL_JUDGES") == "" {
		t.Skip("NOT JUDGED: this needs client programs that CI lacks; make applications runs it")
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", program, err, out)
	}
	return string(out)
}

func runScript(t *testing.T, address, script string) string {
	t.Helper()
	return runClient(t, script, "psql", "-XAtq", "-v", "ON_ERROR_STOP=1", address)
}

func TestApplicationPgbench(t *testing.T) {
	_, url := applicationPort(t)
	t.Log(runClient(t, "", "pgbench", "-i", url))
	for _, protocol := range []string{"simple", "prepared"} {
		t.Log(runClient(t, "", "pgbench", "-c", "4", "-t", "50", "-M", protocol, url))
	}
	if got := runScript(t, url, `SELECT count(*), (SELECT count(*) FROM pgbench_history), sum(abalance) = (SELECT sum(bbalance) FROM pgbench_branches),
		sum(abalance) = (SELECT sum(tbalance) FROM pgbench_tellers) FROM pgbench_accounts`); got != "100000|200|t|t\n" {
		t.Error(got)
	}
}

const dumpedSchema = `
CREATE TYPE state AS ENUM ('open', 'paid');
CREATE SEQUENCE invoice_number START 1000 INCREMENT 10;
CREATE TABLE "Customer" (id serial PRIMARY KEY, "e-mail" varchar(50) NOT NULL UNIQUE, kind varchar(5) CHECK (kind IN ('a', 'b')), tags text[] DEFAULT '{}', photo bytea,
  joined timestamptz DEFAULT now(), boss int REFERENCES "Customer");
CREATE TABLE invoice (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer int NOT NULL REFERENCES "Customer" ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED,
  number int DEFAULT nextval('invoice_number'), state state DEFAULT 'open', net numeric(10,2) CHECK (net >= 0), gross numeric GENERATED ALWAYS AS (net * 1.19) STORED, doc jsonb);
CREATE TABLE visit (day date DEFAULT CURRENT_DATE, country char(3), token uuid DEFAULT gen_random_uuid(), stay interval, score real);
CREATE UNIQUE INDEX ON "Customer" (lower("e-mail"));
CREATE INDEX ON invoice (customer, net DESC) WHERE state = 'open';
CREATE INDEX ON invoice USING gin (doc);
CREATE VIEW debt AS SELECT c."e-mail", sum(gross) FROM "Customer" c JOIN invoice ON customer = c.id WHERE state = 'open' GROUP BY c.id;
COMMENT ON TABLE visit IS 'without a key';
INSERT INTO "Customer" ("e-mail", kind, tags, photo, boss) SELECT n || '@example.com', 'a', ARRAY['x y', NULL], '\x00ff', 50 FROM generate_series(1, 100) n;
INSERT INTO invoice (customer, net, doc) SELECT n % 100 + 1, n / 7.0, jsonb_build_object('n', n) FROM generate_series(1, 1000) n;
INSERT INTO visit (country, stay, score) VALUES ('de', '1 day 2 hours', 0.1), (E'\t', NULL, NULL);
DELETE FROM invoice WHERE id > 990;`

func TestApplicationRestore(t *testing.T) {
	r, url := applicationPort(t)
	runScript(t, url, "SELECT 1")
	original := emptyDatabase(t, pgtest.Start(t))
	runScript(t, original, "DO $$ BEGIN CREATE ROLE judge SUPERUSER; EXCEPTION WHEN duplicate_object THEN END $$; SET ROLE judge;"+dumpedSchema)
	runScript(t, url, runClient(t, "", "pg_dump", original))
	const questions = `SELECT * FROM "Customer" ORDER BY 1; SELECT * FROM invoice ORDER BY 1; SELECT * FROM visit; SELECT * FROM debt ORDER BY 1;
		INSERT INTO "Customer" ("e-mail") VALUES ('new') RETURNING id; INSERT INTO invoice (customer) VALUES (101) RETURNING *`
	if got, want := runScript(t, url, questions), runScript(t, original, questions); got != want {
		t.Errorf("the ledger ends with\n%s\nand PostgreSQL with\n%s", got[max(0, len(got)-200):], want[len(want)-200:])
	}
	c, _, err := r.Ledger().Contract("", "public")
	if t.Log(succeeds(c, err).Source); !sqlcontract.HasIdentityKey(c.Table("Customer")) || !sqlcontract.HasIdentityKey(c.Table("invoice")) {
		t.Error("the ledger does not generate the restored keys")
	}
}

const knexProgram = `
const assert = require('assert'), db = require('knex')({client: 'pg', connection: process.argv[2]});
const steps = {
  tables: {
    up: k => k.schema.createTable('users', t => {
      t.increments(); t.string('email').notNullable().unique(); t.enu('role', ['user', 'admin']).defaultTo('user'); t.boolean('active').defaultTo(true);
      t.uuid('token').defaultTo(k.fn.uuid()); t.timestamps(true, true); t.comment('people');
    }).createTable('posts', t => {
      t.bigIncrements(); t.integer('user_id').references('users.id').onDelete('CASCADE').index(); t.jsonb('doc'); t.decimal('price').checkPositive(); t.float('score');
      t.enu('state', ['draft', 'live'], {useNative: true, enumName: 'post_state'}); t.specificType('tags', 'text[]');
    }),
    down: k => k.schema.dropTable('posts').dropTableIfExists('users').raw('DROP TYPE post_state'),
  },
  rows: {
    up: async k => k('posts').insert({user_id: (await k('users').insert({email: 'a@b'}, 'id'))[0].id, doc: {a: 1}, price: 1.25, state: 'live', tags: ['x']}),
    down: k => k('posts').truncate(),
  },
  changes: {
    up: k => k.schema.alterTable('posts', t => { t.decimal('price', 6, 1).notNullable().alter(); t.dropColumn('score'); t.renameColumn('doc', 'body'); t.dropIndex('user_id'); })
      .alterTable('users', t => { t.integer('age').notNullable().defaultTo(0); t.dropUnique('email'); }).renameTable('posts', 'articles'),
    down: k => k.schema.renameTable('articles', 'posts'),
  },
};
const config = {migrationSource: {getMigrations: async () => Object.keys(steps), getMigrationName: n => n, getMigration: n => steps[n]}};
(async () => {
  for (const round of [1, 2]) {
    assert.equal((await db.migrate.latest(config))[1].length, 3);
    assert.equal((await db.migrate.latest(config))[1].length, 0);
    assert.deepStrictEqual(await db('articles').join('users', 'users.id', 'user_id').select('articles.*', 'role', 'active', 'age'),
      [{id: '1', user_id: 1, body: {a: 1}, price: '1.3', state: 'live', tags: ['x'], role: 'user', active: true, age: 0}]);
    await assert.rejects(db('users').insert({email: 'c', role: 'none'}), {code: '23514'});
    assert.equal((await db('users').columnInfo('email')).maxLength, 255);
    await db.migrate.rollback(config, true);
    assert(!await db.schema.hasTable('users'));
  }
})().finally(() => db.destroy());`

// TestApplicationKnex needs the packages knex and pg in NODE_PATH.
func TestApplicationKnex(t *testing.T) {
	_, url := applicationPort(t)
	runClient(t, knexProgram, "node", "-", url)
}
