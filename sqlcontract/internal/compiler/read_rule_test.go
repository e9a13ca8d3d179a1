package compiler

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

const salaries = `DIALECT 2;
CREATE TABLE "Pay" (id INTEGER PRIMARY KEY, "Account" TEXT, amount INTEGER, twice INTEGER AS (2 * yearly), yearly INTEGER AS (12 * amount + id));
CREATE TABLE boss (id INTEGER PRIMARY KEY, account TEXT);
CREATE VIEW bosses AS SELECT account FROM boss;
CREATE FUNCTION same(:x INTEGER) RETURNS INTEGER LANGUAGE SCRIPT AS $$ return x $$;
`

func TestReadRulesSayWhatTheyShowAndRead(t *testing.T) {
	for rule, want := range map[string]string{
		"pay FOR ROLE (hr, audit)":                                                                      "shows [0 1 2 3 4], reads [] and [], caller -1, roles [audit hr]",
		"pay (amount) FOR PUBLIC WHERE @CALLER = account":                                               "shows [0 2 3 4], reads [1] and [], caller 1, roles []",
		"pay (account) FOR PUBLIC WHERE 'account' = @caller":                                            "shows [0 1], reads [] and [], caller -1, roles []",
		"pay (id) FOR PUBLIC WHERE EXISTS (SELECT 1 FROM boss WHERE id = pay.id AND account = @caller)": "shows [0], reads [0] and [boss], caller -1, roles []",
		"pay (id) FOR PUBLIC WHERE amount IN (SELECT id FROM pay)":                                      "shows [0], reads [2] and [Pay], caller -1, roles []",
	} {
		c, err := Compile("hr", salaries+"READ RULE ON "+rule+";")
		if err != nil {
			t.Fatal(err)
		}
		table := c.Table("pay")
		r := c.ReadRulesOn(table)[0]
		var shown []int
		for i := range table.Columns {
			if r.Covers(table, i) {
				shown = append(shown, i)
			}
		}
		f := ir.FilterOf(&r)
		if got := fmt.Sprintf("shows %v, reads %v and %v, caller %d, roles %v", shown, f.Columns, f.Tables, f.CallerColumn, c.Roles()); got != want {
			t.Errorf("%s %s\nwant %s", rule, got, want)
		}
	}
}

func TestWrongReadRules(t *testing.T) {
	for rule, want := range map[string]string{
		"pays FOR OWNER":                                   "does not exist: pays",
		"bosses FOR OWNER":                                 "bosses is a view",
		"pay":                                              "expected FOR",
		"pay FOR hr":                                       "expected PUBLIC, ROLE (…) or OWNER",
		"pay FOR ROLE (reader)":                            "a role of the directory",
		"pay (amount) FOR OWNER":                           "the owner sees all",
		"pay (amont) FOR PUBLIC":                           "no such column: Pay.amont",
		"pay (yearly) FOR PUBLIC":                          "generated column",
		"pay FOR PUBLIC WHERE":                             "expected an expression",
		"pay FOR PUBLIC WHERE 1) OR (1":                    "parenthesis too many",
		"pay FOR PUBLIC WHERE 1 ORDER BY 1":                "ORDER",
		"pay FOR PUBLIC WHERE amont > 0":                   "no such column",
		"pay FOR PUBLIC WHERE twice > 0":                   "generated column",
		"pay FOR PUBLIC WHERE id < @time":                  "but not @time",
		"pay FOR PUBLIC WHERE random()":                    "not allowed",
		"pay FOR PUBLIC WHERE same(id)":                    onlyInActions,
		"pay FOR PUBLIC WHERE sum(id) > 0":                 "aggregate",
		"pay FOR PUBLIC WHERE current_date > '2026-01-01'": "current_date",
		"pay FOR PUBLIC WHERE @caller IN bosses":           "cannot read the view",
		"pay FOR OWNER" + strings.Repeat("; READ RULE ON pay FOR OWNER", maxReadRules): "more than 32",
	} {
		_, err := Compile("hr", salaries+"READ RULE ON "+rule+";")
		if first, _, _ := strings.Cut(fmt.Sprint(err), "\n"); !strings.Contains(first, want) || !strings.Contains(first, "hr:6:") {
			t.Errorf("%.60s: %v, want %s", rule, err, want)
		}
	}
	if _, err := Compile("hr", "DIALECT 1; READ RULE ON pay FOR OWNER;"); !strings.Contains(fmt.Sprint(err), "needs dialect 2") {
		t.Errorf("in dialect 1: %v", err)
	}
}

func TestReadRulesAreFormatted(t *testing.T) {
	got, err := aergosql.Format("hr.sql", "read rule on pay (role) for role (hr) where owner = @caller; read rule on public for public;")
	if want := "READ RULE ON pay (role) FOR ROLE (hr) WHERE owner = @caller;\nREAD RULE ON public FOR PUBLIC;\n"; got != want || err != nil {
		t.Errorf("got %s, %v", got, err)
	}
}
