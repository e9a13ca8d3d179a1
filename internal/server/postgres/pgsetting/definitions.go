package pgsetting

import (
	"cmp"
	_ "embed"
	"slices"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
)

// The modes of a transaction. The session keeps the value of ReadOnly itself.
const (
	Isolation  = "transaction_isolation"
	Deferrable = "transaction_deferrable"
	ReadOnly   = "transaction_read_only"
)

// Reported has the settings whose changes a client is told.
var Reported = []string{
	"application_name", "client_encoding", "DateStyle", "default_transaction_read_only", "in_hot_standby", "integer_datetimes", "IntervalStyle", "is_superuser",
	"server_encoding", "server_version", "session_authorization", "standard_conforming_strings", "TimeZone",
}

type definition struct {
	name, value string
	parse       parser // nil if it cannot be changed
}

var definitions = sync.OnceValue(func() map[string]definition {
	byKey := map[string]definition{}
	for _, d := range slices.Concat(obeyed(), fixed(), otherSettings(), tuning()) {
		byKey[strings.ToLower(d.name)] = d
	}
	return byKey
})

func obeyed() []definition {
	return []definition{
		{sqlsession.MessageSetting, "", message},
		{"application_name", "", printable},
		{"client_min_messages", "notice", oneOf("debug5", "debug4", "debug3", "debug2", "debug1", "debug", "log", "info", "notice", "warning", "error")},
		{dateStyleName, "ISO, MDY", anyText}, // see Settings.dateStyle
		{"extra_float_digits", "1", floatDigits},
		{"IntervalStyle", "postgres", oneOf("postgres", "postgres_verbose", "sql_standard", "iso_8601")},
		{"default_" + ReadOnly, "off", boolean},
		{ReadOnly, "off", boolean},
		{"idle_in_transaction_session_timeout", "0", milliseconds.normal},
		{"idle_session_timeout", "0", milliseconds.normal},
		{"lock_timeout", "0", milliseconds.normal},
		{"search_path", `"$user", public`, path},
		{"statement_timeout", "0", milliseconds.normal},
		{"TimeZone", "UTC", timeZone},
	}
}

// fixed returns the settings that have only the values with which the server works.
func fixed() []definition {
	always := func(name, value string, parse parser) definition { return definition{name, value, only(parse, value)} }
	locale := only(anyText, "C", "POSIX", "C.UTF-8", "C.utf8", "C.utf-8", "C.UTF8")
	return []definition{
		always("array_nulls", "on", boolean),
		{"backslash_quote", "safe_encoding", only(either(boolean, oneOf("safe_encoding")), "safe_encoding", "on")},
		always("bytea_output", "hex", oneOf("hex", "escape")),
		always("default_table_access_method", "heap", anyText),
		{"default_tablespace", "", only(anyText, "", "pg_default")},
		always("default_with_oids", "off", boolean),
		always("quote_all_identifiers", "off", boolean),
		always("session_replication_role", "origin", oneOf("origin", "replica", "local")),
		always("standard_conforming_strings", "on", boolean),
		always("transform_null_equals", "off", boolean),
		{"client_encoding", "UTF8", encoding},
		{"lc_monetary", "C.UTF-8", locale},
		{"lc_numeric", "C.UTF-8", locale},
		{"lc_time", "C.UTF-8", locale},
		{"role", "none", anyText},
		{"session_authorization", "", anyText},

		{"in_hot_standby", "off", nil},
		{"integer_datetimes", "on", nil},
		{"is_superuser", "off", nil},
		{"lc_collate", "C.UTF-8", nil},
		{"lc_ctype", "C.UTF-8", nil},
		{"max_identifier_length", "63", nil},
		{"max_index_keys", "32", nil},
		{"max_prepared_transactions", "0", nil},
		{"server_encoding", "UTF8", nil},
		{"server_version", "15.0", nil},
		{"server_version_num", "150000", nil},
	}
}

// otherSettings returns the modes of transactions, and the settings for PostgreSQL's planner, its log, and features that are refused. Only the isolation level
// has an effect. Every transaction is durable.
func otherSettings() []definition {
	level := oneOf("serializable", "repeatable read", "read committed", "read uncommitted")
	list := []definition{
		{"default_" + Isolation, "read committed", level},
		{Isolation, "", level},
		{"default_" + Deferrable, "off", boolean},
		{Deferrable, "", boolean},
		{"deadlock_timeout", "1s", milliseconds.normal},
		{"effective_cache_size", "4GB", kilobytes.normal},
		{"lc_messages", "C.UTF-8", anyText},
		{"log_statement", "none", oneOf("none", "ddl", "mod", "all")},
		{"maintenance_work_mem", "64MB", kilobytes.normal},
		{"max_parallel_workers_per_gather", "2", number},
		{"plan_cache_mode", "auto", oneOf("auto", "force_generic_plan", "force_custom_plan")},
		{"random_page_cost", "4", number},
		{"seq_page_cost", "1", number},
		{"ssl_renegotiation_limit", "0", number},
		{"synchronous_commit", "on", either(boolean, oneOf("local", "remote_write", "remote_apply"))},
		{"work_mem", "4MB", kilobytes.normal},
		{"xmloption", "content", oneOf("content", "document")},
	}
	for _, name := range strings.Fields(`check_function_bodies escape_string_warning geqo jit row_security synchronize_seqscans enable_bitmapscan enable_hashagg
		enable_hashjoin enable_indexonlyscan enable_indexscan enable_material enable_memoize enable_mergejoin enable_nestloop enable_seqscan enable_sort`) {
		list = append(list, definition{name, "on", boolean})
	}
	return list
}

// Spelling returns the name of a setting as SHOW writes it.
func Spelling(name string) string { return cmp.Or(definitions()[strings.ToLower(name)].name, name) }

// names has the settings of PostgreSQL 15.
//
//go:embed names.txt
var names string

// InPostgreSQL reports whether PostgreSQL has a built-in setting of this name.
func InPostgreSQL(name string) bool {
	return !strings.Contains(name, ".") && slices.Contains(strings.Fields(names), strings.ToLower(name))
}

func missing(name string) error {
	if InPostgreSQL(name) {
		return pgvalue.Unsupported("the setting %s", name)
	}
	return pgvalue.Errorf("42704", "unrecognized configuration parameter %.80q", name)
}
