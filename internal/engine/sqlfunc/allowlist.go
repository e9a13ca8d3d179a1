package sqlfunc

import (
	"maps"
	"slices"
	"strings"
)

// functions is the allow list: every SQL function that an action, view, trigger, CHECK, index
// or generated column may use, with its weight. Each is deterministic, depends only on its
// arguments, and gives no REAL unless an argument is a REAL. The exception is sum of texts like
// '1.5'; so values that a contract stores, returns or emits are checked as well.
//
// TestGasFit fits the weights of functions and of instructions.
var functions = map[string]Weight{
	// read a few bytes
	"abs": basic, "coalesce": basic, "if": basic, "iif": basic, "ifnull": basic, "max": basic, "min": basic, "nullif": basic, "sign": basic,
	"typeof": basic, "octet_length": basic, "unicode": basic,
	"count": basic, "sum": basic,
	"row_number": basic, "rank": basic, "dense_rank": basic, "ntile": basic, "lag": basic, "lead": basic,
	"first_value": basic, "last_value": basic, "nth_value": basic,

	// one pass over their arguments
	"char": pass, "length": pass, "lower": pass, "upper": pass,
	"substr": pass, "substring": pass, "zeroblob": pass,
	"concat": pass, "concat_ws": pass, "group_concat": pass, "string_agg": pass,
	"hex": pass, "file_size": pass, "file_type": pass,

	// compare each byte with a set or pattern
	"trim": search, "ltrim": search, "rtrim": search, "unhex": search,
	"instr": search, "replace": search, "like": search, "glob": search,
	"sha256": search, // as slow on a processor without instructions for it

	// parse, copy and print JSON
	"json": jsonPass, "json_array": jsonPass, "json_array_length": jsonPass, "json_extract": jsonPass,
	"->": jsonPass, "->>": jsonPass, "json_insert": jsonPass, "json_object": jsonPass,
	"json_quote": jsonPass, "json_remove": jsonPass, "json_replace": jsonPass,
	"json_set": jsonPass, "json_type": jsonPass, "json_valid": jsonPass,
	"json_group_array": jsonPass, "json_group_object": jsonPass,
	"json_each": jsonPass, "json_tree": jsonPass, // table-valued: used in FROM
}

const (
	NotListed = "contracts can only use functions whose results are equal on all machines"
	ListPage  = "docs/reference/aergosql.md lists the allowed functions"
)

// Allowed tells whether a contract may use the function. name is in small letters.
func Allowed(name string) bool {
	_, ok := functions[name]
	return ok
}

// Refusal says why a function of SQLite is not on the list, and what to write instead.
func Refusal(name string) (why, next string) {
	switch name {
	case "random", "randomblob":
		return "each machine would get another random number", "pass the number as an argument; @txid differs for every transaction"
	case "date", "time", "datetime", "julianday", "strftime", "unixepoch", "timediff",
		"current_date", "current_time", "current_timestamp":
		return "machines run a transaction at different times, and SQLite computes dates with REAL numbers", "in an action write @time (of the block) or @created (of the transaction), INTEGER milliseconds since 1970; a DEFAULT, a CHECK and a view have no time"
	case "changes", "total_changes":
		return "its result depends on the machine, not on the statement", "count the rows with SELECT count(*)"
	case "last_insert_rowid":
		return "tables have no rowid", "use the primary key that you inserted, or RETURNING"
	case "avg", "total":
		return "the result is a REAL", "write sum(x) / count(x), or coalesce(sum(x), 0)"
	case "round", "ceil", "ceiling", "floor", "trunc":
		return "the result is a REAL", "integer division rounds toward zero: (x + 50) / 100 rounds x >= 0 to hundreds"
	case "sqrt", "pow", "power", "exp", "ln", "log", "log10", "log2", "mod", "pi", "degrees", "radians", "acos", "acosh",
		"asin", "asinh", "atan", "atan2", "atanh", "cos", "cosh", "sin", "sinh", "tan", "tanh",
		"median", "percentile", "percentile_cont", "percentile_disc", "percent_rank", "cume_dist":
		return "the result is a REAL, whose last digits differ between machines", "use integers in the smallest unit; % is the remainder"
	case "printf", "format":
		return "it can print REAL numbers", "join texts with ||; pad with substr('000000' || n, -6)"
	case "quote", "unistr_quote", "unistr":
		return "it is for building SQL texts, which an action cannot run", "use the value itself, or hex(value)"
	case "likely", "unlikely", "likelihood":
		return "it is a hint for the query planner, which has no effect here", "leave the function out"
	case "soundex":
		return "not every build of SQLite has it", "store the code in a column"
	case "sqlite_version", "sqlite_source_id", "sqlite_compileoption_get", "sqlite_compileoption_used", "sqlite_log", "sqlite_offset":
		return "its result depends on the build of SQLite, not on the ledger", "leave the function out"
	case "json_patch":
		return "its time grows with the square of the size of its arguments", "use json_set and json_remove"
	case "load_extension", "readfile", "writefile", "edit", "fts3_tokenizer", "rtreecheck", "rtreedepth", "rtreenode":
		return "it accesses data outside the contract", "leave the function out"
	}
	return NotListed, ListPage
}

// Names gives the allowed functions in alphabetical order, for "did you mean".
func Names() []string { return slices.Sorted(maps.Keys(functions)) }

// Replacement says what dialect 2 has in place of a function that is not on the list, or returns "".
func Replacement(name string) string {
	switch name {
	case "time", "datetime", "julianday", "strftime", "unixepoch", "timediff":
		return "use now(), current_date, intervals, date_trunc, extract and to_char, as in current_date + INTERVAL '1 month'"
	case "avg", "total", "round", "ceil", "ceiling", "floor", "trunc":
		return "cast the argument to DECIMAL"
	case "random", "randomblob":
		return "pass the number as an argument, or use gen_random_uuid()"
	}
	return ""
}

// AllowedOnce tells whether a function is refused only because a replay could give another result.
func AllowedOnce(name string) bool { return slices.Contains(onceOnly, name) }

var onceOnly = strings.Fields(`random randomblob date time datetime julianday strftime unixepoch timediff current_date current_time current_timestamp
	avg total round ceil ceiling floor trunc sqrt pow power exp ln log log10 log2 mod pi degrees radians acos acosh asin asinh atan atan2 atanh cos cosh sin sinh
	tan tanh median percentile percentile_cont percentile_disc percent_rank cume_dist printf format quote unistr soundex`)
