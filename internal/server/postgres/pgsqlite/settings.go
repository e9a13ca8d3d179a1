package pgsqlite

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
)

// readOnly is the setting that makes READ ONLY the default of a session.
const readOnly = "DEFAULT_TRANSACTION_READ_ONLY"

const statementTimeout = "statement_timeout"

// withoutEffect matches the settings that SET accepts and ignores, because they cannot change a result: a ledger has no types for
// times or money, every transaction is serializable, and the planner is SQLite's. A name with a dot belongs to the application.
var withoutEffect = lazyregexp.New(`^(application_name|datestyle|intervalstyle|timezone|lc_(messages|monetary|numeric|time)|xmloption|` +
	`client_min_messages|log_\w+|escape_string_warning|check_function_bodies|row_security|\w+_timeout|synchronous_commit|ssl_renegotiation_limit|` +
	`(default_)?transaction_(isolation|deferrable)|default_(tablespace|table_access_method|with_oids)|` +
	`enable_\w+|\w+_cost|\w*work_mem|max_parallel_\w+|jit|geqo|plan_cache_mode|synchronize_seqscans|\w+(\.\w+)+)$`)

// fixedSettings have the only values that the server can honour.
var fixedSettings = map[string][]string{
	"client_encoding":             {"utf8", "utf-8", "unicode"},
	"standard_conforming_strings": {"on", "true", "yes", "1"},
	"bytea_output":                {"hex"},
	"extra_float_digits":          {"1", "2", "3"}, // the shortest text that gives the same number
}

// settingPhrases are the settings that have a syntax of their own.
var settingPhrases = map[string]string{
	"TIME ZONE": "timezone", "NAMES": "client_encoding", "SCHEMA": "search_path", "ROLE": "role", "SESSION AUTHORIZATION": "session_authorization",
	"TRANSACTION ISOLATION LEVEL": "transaction_isolation",
}

// settingName reads the name of a setting. It returns "" if there is none. phrase says that the value needs no TO before it.
func settingName(w wordList) (setting string, rest wordList, phrase bool) {
	for written, setting := range settingPhrases {
		if rest := w.skip(written); len(rest) < len(w) && !rest.op(0, ".") {
			return setting, rest, true
		}
	}
	for len(w) > 0 && w[:1].isName() {
		if setting += w[0].name(); !w.op(1, ".") {
			return setting, w[1:], false
		}
		setting, w = setting+".", w[2:]
	}
	return "", w, false
}

// set runs SET.
func (c *session) set(w wordList) error {
	rest, local := w[1:], w.upper(1) == "LOCAL"
	if w.upper(2) != "AUTHORIZATION" && w.upper(2) != "CHARACTERISTICS" {
		rest = rest.skip("SESSION", "LOCAL")
	}
	if modes := rest.skip("SESSION CHARACTERISTICS AS"); modes.upper(0) == "TRANSACTION" && len(modes) < len(rest) {
		st, err := sqlsession.Parse("SET " + modes.String())
		if err == nil && st.Access != sqlsession.Unspecified && !local {
			c.ReadOnly = st.Access == sqlsession.ReadOnly
		}
		return err
	}
	if rest.upper(0) == "TRANSACTION" {
		_, err := c.control(append(words("SET"), rest...), nil)
		return err
	}
	setting, rest, phrase := settingName(rest)
	if rest.op(0, "=") || rest.upper(0) == "TO" {
		rest, phrase = rest[1:], true
	}
	if setting == "constraints" {
		return pgclient.NewError("0A000", "a ledger has no SET CONSTRAINTS", "")
	}
	if setting == "" || !phrase || len(rest) == 0 {
		return pgclient.NewError("42601", "SET needs a name and a value", "SET application_name TO 'report'")
	}
	var value strings.Builder
	for i, x := range rest {
		if i > 0 && x.kind != mark && rest[i-1].kind != mark && setting != "timezone" { // INTERVAL '+00:00' HOUR TO MINUTE
			return pgclient.NewError("42601", "the value of "+setting+" cannot be followed by "+x.text, "")
		}
		if x.kind == text {
			value.WriteString(strings.ReplaceAll(x.text[1:len(x.text)-1], "''", "'"))
		} else {
			value.WriteString(x.name())
		}
	}
	return c.assign(setting, value.String(), local)
}

// assign gives a setting a value, for the session or else (local) for the transaction. It refuses a value that would change results
// in PostgreSQL and cannot do so here.
func (c *session) assign(setting, value string, local bool) error {
	firstRelease, err := c.firstRelease()
	if err != nil {
		return err
	}

	setting, lower := strings.ToLower(setting), strings.ToLower(value)
	switch allowed, fixed := fixedSettings[setting]; {
	case strings.EqualFold(setting, readOnly), setting == "transaction_read_only":
		on, known := parseBool(value)
		if lower == "default" {
			on = c.startupReadOnly
		} else if !known {
			return pgclient.NewError("22023", value+" is neither on nor off", "")
		}
		if setting == "transaction_read_only" {
			_, err := c.control(words("SET TRANSACTION READ "+map[bool]string{true: "ONLY", false: "WRITE"}[on]), nil)
			return err
		}
		if !local { // a local default would end before the next transaction
			c.ReadOnly = on
		}
	case setting == sqlsession.MessageSetting && lower == "default":
		return c.SQL.SetMessage("", local)
	case setting == sqlsession.MessageSetting:
		return c.SQL.SetMessage(value, local)
	case setting == statementTimeout && lower == "default":
		return c.setTimeout(nil, local)
	case setting == statementTimeout:
		return c.setTimeout(&value, local)
	case setting == "role", setting == "session_authorization":
		if lower != "none" && lower != "default" && value != c.Name {
			return pgclient.NewError("0A000", "a session has the rights of its token, and cannot take another role", "Connect with another token.")
		}
	case lower == "default", withoutEffect().MatchString(setting), slices.Contains(allowed, lower):
	case firstRelease && setting != "client_encoding": // that release accepts every other setting, without effect
	case setting == "search_path":
		return c.checkSearchPath(lower)
	case fixed:
		return pgclient.NewError("0A000", setting+" is always "+allowed[0]+" here, and cannot be "+value, "")
	default:
		return pgclient.NewError("0A000", "a ledger has no setting "+setting, "")
	}
	return nil
}

// setTimeout changes statementTimeout. nil stands for the default.
func (c *session) setTimeout(value *string, local bool) error {
	err := c.timeout.Set(statementTimeout, value, local)
	c.Timeouts.Statement = c.timeout.Duration(statementTimeout)
	return err
}

// checkSearchPath refuses a path that would hide a contract: a table without a schema is always looked for in all contracts. A path
// of PostgreSQL's own schemas is accepted, because the tools that set it name the schema of every table.
func (c *session) checkSearchPath(path string) error {
	has, err := c.Contracts()
	if err != nil {
		return err
	}
	schemas := strings.FieldsFunc(path, func(r rune) bool { return r == ',' || r == ' ' || r == '"' })
	if !slices.ContainsFunc(schemas, func(s string) bool {
		return !slices.Contains([]string{"pg_catalog", "pg_temp", "information_schema", "public", "$user"}, s)
	}) {
		return nil
	}
	refusal := pgclient.NewError("0A000", "search_path cannot choose a contract: a table without a schema is looked for in all contracts", "Write the contract before the table: shop.item")
	for _, contract := range has.List {
		if !slices.Contains(schemas, contract.Name) {
			return refusal
		}
	}
	if len(has.List) == 0 { // CREATE TABLE would not use the path
		return refusal
	}
	return nil
}

// reset runs RESET.
func (c *session) reset(w wordList) error {
	setting, rest, _ := settingName(w[1:])
	if setting == "" || len(rest) > 0 {
		return pgclient.NewError("42601", "RESET needs the name of one setting, or ALL", "")
	}
	if setting == "all" {
		return cmp.Or(c.assign(readOnly, "default", false), c.setTimeout(nil, false), c.SQL.SetMessage("", false))
	}
	return c.assign(setting, "default", false)
}

// discard runs DEALLOCATE and DISCARD.
func (c *session) discard(w wordList) error {
	what := w[1:]
	if w[0].is("DEALLOCATE") && len(what) > 1 {
		what = what.skip("PREPARE")
	}
	switch {
	case !what.isName():
		return pgclient.NewError("42601", w.upper(0)+" needs one name, or ALL", "")
	case w[0].is("DISCARD") && what[0].is("ALL"):
		if c.SQL.InTransaction() {
			return pgclient.NewError("25001", "DISCARD ALL cannot run in a transaction", "")
		}
		c.Discard()
		c.ReadOnly = c.startupReadOnly
		return cmp.Or(c.setTimeout(nil, false), c.SQL.SetMessage("", false))
	case w[0].is("DISCARD"):
		if len(what.skip("PLANS", "SEQUENCES", "TEMP", "TEMPORARY")) > 0 {
			return pgclient.NewError("42601", "DISCARD needs ALL, PLANS, SEQUENCES or TEMP", "")
		}
	case what[0].is("ALL"):
		c.DeallocateAll()
	default:
		return c.Deallocate(what[0].name())
	}
	return nil
}

// checkNoOp checks an UNLISTEN, ANALYZE or VACUUM. A ledger needs none of them, so they do nothing. Only options in parentheses and
// a list of tables may follow.
func checkNoOp(w wordList) error {
	rest := w[1:].skip("FULL").skip("FREEZE").skip("VERBOSE").skip("ANALYZE")
	for i := 0; i < len(rest); i++ {
		switch {
		case rest.op(i, "("):
			i = rest.close(i)
		case rest.op(i, ","), rest.op(i, "."), rest.op(i, "*"):
		case !rest[i:i+1].isName() || i > 0 && rest[i-1].kind != mark:
			return pgclient.NewError("42601", w.upper(0)+" cannot be followed by "+rest.String(), "")
		}
	}
	return nil
}
