package suggest

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// habits are words from Git, Dolt, psql and sqlite3 that are not commands of aergo. Each has an
// explanation, and the command to use instead.
var habits = []habit{
	{"commit add stage begin", "each statement is committed when it runs, and -m gives it a message", `aergo sql "UPDATE …" -m TEXT`},
	{"insert update delete upsert", "sql runs statements, and call runs the actions of a contract", `aergo sql "UPDATE …" · aergo call CONTRACT.ACTION NAME=VALUE`},
	{"select with values find", "to read tables write query before the SQL", `aergo query "SELECT …"`},
	{"reset", "undo removes blocks that nobody else has, and revert undoes the changes of any block", "aergo undo · aergo revert BLOCK"},
	{"rollback", "revert undoes the changes of a block, and restore brings back the rows of an earlier time", "aergo revert BLOCK · aergo restore REV"},
	{"stash", "your changes are committed on their branch, so you can switch at any time", "aergo switch BRANCH · aergo switch -c NEW"},
	{"shortlog whatchanged notes", "the log keeps all blocks, and blame shows who changed a row", "aergo log · aergo blame CONTRACT.TABLE"},
	{"rev-parse cat-file rev-list merge-base", "show prints a block with its id and calls", "aergo show BLOCK"},
	{"check constraints", "verify checks the whole ledger", "aergo verify"},
	{"prune vacuum repack clean", "gc removes unreferenced data", "aergo gc"},
	{"fork worktree submodule", "init copies a ledger on this machine as a private branch", "aergo init DIR --origin PATH"},
	{"tables table schema describe desc show dt dn dv di d l", "sql lists the tables, and the columns of one", `aergo sql "SHOW TABLES" · aergo sql "DESCRIBE CONTRACT.TABLE"`},
	{"mv cp ls-files ls-tree upload download", "put and get copy files, and ls lists them", "aergo ls"},
	{"prove", "the command proof proves a row, a transaction or a file", "aergo help proof"},
	{"dump copy unload", "export writes the tables to files", "aergo export OUT.sqlite · aergo export DIR"},
	{"mode headers x pset", "--format sets how rows are printed", `aergo query "SELECT …" --format csv`},
	{"exit quit q bye end", "each command ends by itself; only the SQL shell has to be left, with Ctrl-D", "aergo sql"},
	{"psql sqlite3 shell sql-client", "sql opens an SQL shell", "aergo sql"},
	{"ls-remote", "remote lists the remotes of this replica", "aergo remote"},
	{"creds account accounts", "an account is made from a key", "aergo key list · aergo key new NAME"},
	{"read i source", "sql runs the statements of a file", "aergo sql < QUERY.sql"},
	{"c connect use open attach database databases", "each ledger is a folder, and -C chooses it", "aergo -C FOLDER status"},
	{"create alter drop truncate", "sql runs statements, and deploy takes a whole contract", `aergo help sql · aergo deploy FILE.sql`},
	{"user users member members role roles du", "invite adds a person, and access lists everybody's roles", "aergo help invite · aergo access"},
	{"leave", "an admin leaves by removing their own name, and anybody else asks an admin to remove them", "aergo remove NAME"},
	{"apply am patch", "submit runs calls that others have signed", "aergo submit FILE"},
	{"format-patch", "request signs a call that others will run", "aergo request call CONTRACT.ACTION NAME=VALUE -o CALLS"},
	{"squash amend", "blocks cannot be changed, only reverted", "aergo revert BLOCK"},
	{"sql-server", "serve --sql accepts SQL clients over the PostgreSQL protocol", "aergo help serve"},
	{"start server run daemon", "serve keeps a ledger open for other commands; they work without it, too", "aergo help serve"},
	{"webhook webhooks hook hooks trigger cron", "the command on runs a program or notifies a URL, after an event or on a schedule", `aergo on CONTRACT.EVENT -- PROGRAM · aergo on block URL · aergo on "0 6 * * *" -- PROGRAM`},
}

// identityHabit answers Git's settings of the user's name.
var identityHabit = habit{"user.name user.email", "your key identifies you, and each ledger has a name for it", "aergo key show · aergo identity list"}

// flagHabits has the same for flags, by command.
var flagHabits = map[string][]habit{
	"": {{"-v -V", "the flag is --version", "aergo --version"}},
	"log": {
		{"--pretty --decorate --reverse", "log prints the newest block first, with its branches and tags", "aergo log --oneline"},
		{"--merges --not", "the graph shows which blocks are merges", "aergo log --graph"},
		{"--before --until", "a time can be used as a revision, and means the block at that time", "aergo log yesterday"},
		{"--grep -S", "grep searches the whole history", "aergo grep TEXT"},
	},
	"branch":    {{"-r -v -vv -l --list --show-current", "branch already lists all branches and marks the current one", "aergo branch"}, {"--contains", "log lists the blocks that a branch has and the current one lacks", "aergo log ..BRANCH"}},
	"commit":    {{"--amend", "blocks cannot be changed, but undo removes those that nobody else has", "aergo undo"}, {"-a -am --all", "commit always signs all changes", "aergo commit -m TEXT"}},
	"checkout":  {{"-B -t --track --detach", "-b creates a branch, which can begin at any revision", "aergo checkout -b NEW BLOCK"}},
	"config":    {{"--global --system --local", "all settings belong to one repository; " + identityHabit.why, "aergo config · " + identityHabit.next}},
	"conflicts": {{"--ours --theirs", "resolve decides conflicts", "aergo resolve --ours · aergo resolve --theirs"}},
	"request open": {
		{"-r --reviewer -a --assignee", "everybody who may review sees the request; name a person in a comment", "aergo request open --title TEXT"},
		{"-d --draft", "to share a branch without a review, only push it", "aergo push -u"},
		{"-f --fill", "without --title, the request is named after its branch", "aergo request open"},
	},
	"request list": {{"-s --state", "--all also lists those that are closed", "aergo request list --all"}},
	"approve":      {{"-b --body -m --message", "an approval has no text, but a comment has", "aergo request comment NUMBER TEXT"}},
	"push":         {{"--mirror --all", "push sends the branches that the server has, and those that you name; a bundle has all branches", "aergo push origin BRANCH · aergo bundle create MIRROR"}},
	"diff":         {{"--cached --staged", "nothing is staged, because each call is stored in a block at once", "aergo diff BLOCK~1 BLOCK"}},
	"merge": {
		{"-X -s --strategy", "a merge runs the calls again, and --consistent compares cells", "aergo merge BRANCH --dry-run"},
		{"-d --delete-branch", "the branch stays until you delete it", "aergo push origin --delete BRANCH"},
	},
	"cherry-pick": {{"-x -n -e", "the new block always names the transactions that it repeats", "aergo cherry-pick BLOCK"}},
	"fetch":       {{"--all --tags", "fetch gets all branches and tags of one remote; the command remote lists the remotes", "aergo remote"}},
	"undo":        {{"--hard --soft", "undo always removes the rows of the blocks, too", "aergo undo"}},
	"rebase":      {{"-i --interactive", "cherry-pick picks single blocks or calls", "aergo cherry-pick BLOCK"}},
	"status":      {{"-s --short -sb -b --porcelain", "status is always short; programs can use --json", "aergo status"}},
	"init":        {{"--bare", "a ledger has no working files that --bare could leave out", "aergo init DIR"}},
	"tag":         {{"-l --list", "tag without a name lists the tags", "aergo tag"}, {"-s --sign", "every tag is signed", "aergo tag NEW -m TEXT"}, {"-f --force", "a tag never moves, but it can be withdrawn", "aergo tag NEW"}},
	"revert":      {{"-n --no-commit", "a revert always makes a block; --dry-run only shows it", "aergo revert BLOCK --dry-run"}},
	"switch":      {{"-C --detach", "you can query an older block without switching to it", `aergo query "SELECT …" --at BLOCK`}},
	"query":       {{"--markdown -line -column -header", "--format sets how rows are printed", `aergo query "SELECT …" --format csv`}},
}

// sqlHabits are statements of other databases that the shell does not have, by their first word.
var sqlHabits = []habit{
	{"set reset", "its only setting is aergo.message, and each statement is committed at once", "BEGIN; begins a transaction"},
	{"pragma", "it has no settings", ".tables TABLE lists the columns of a table"},
	{"vacuum analyze optimize reindex", "it does this automatically", "aergo gc removes unreferenced data"},
	{"use", "a query finds its table in every contract", ".tables lists them; .branch B goes to another branch"},
	{"show", "it shows only the tables and the branches", "SHOW TABLES; or .branch"},
	{"truncate", "DELETE does the same", "DELETE FROM t;"},
	{"copy load", "files are imported by a command", "aergo import FILE.csv"},
	{"grant revoke", "contracts have roles, and commands grant them", "aergo grant ROLE --contract CONTRACT --to WHO"},
	{"lock unlock", "nothing needs a lock: COMMIT fails if somebody else has changed what you read", "BEGIN;"},
	{"merge", "an INSERT can update rows that exist", "INSERT INTO t VALUES (1, 2) ON CONFLICT DO UPDATE SET n = excluded.n;"},
}

// ForeignStatement returns the error for a statement in sqlHabits; otherwise nil.
func ForeignStatement(text string) error {
	words := strings.Fields(strings.ToLower(strings.TrimRight(text, "; \n")))
	if len(words) == 0 || len(words) > 1 && words[0] == "set" && (words[1] == "transaction" || strings.Contains(strings.Join(words[:min(3, len(words))], " "), " aergo.message")) {
		return nil
	}
	for _, h := range sqlHabits {
		if h.answers(words[0]) {
			return fault.New(fault.UnknownCommand, h.next, "the shell has no %s: %s", strings.ToUpper(words[0]), h.why)
		}
	}
	return nil
}

// sqlDialects are pieces of other databases' SQL, and what to write instead.
var sqlDialects = []struct {
	is   *regexp.Regexp
	next string
}{
	{regexp.MustCompile(`(?i)\bilike\b`), "write LIKE, which ignores the case of a-z"},
	{regexp.MustCompile(`\w::\w`), "in a contract of dialect 1, write CAST(x AS TEXT) for x::text"},
	{regexp.MustCompile(`(?i)\bon\s+duplicate\s+key\b`), "write ON CONFLICT DO UPDATE SET n = excluded.n"},
	{regexp.MustCompile(`(?i)^insert\s+ignore\b`), "write INSERT OR IGNORE"},
	{regexp.MustCompile(`(?i)^insert\s+into\s+\S+\s+set\b`), "write INSERT INTO t (a, b) VALUES (1, 2)"},
	{regexp.MustCompile(`(?i)^select\s+top\b`), "write LIMIT 1 at the end"},
	{regexp.MustCompile(`(?is)^(update|delete)\b.*\blimit\b`), "write WHERE id IN (SELECT id FROM t ORDER BY id LIMIT 1)"},
	{regexp.MustCompile(`(?i)\b(now|getdate)\s*\(`), "write now(), or in a contract of dialect 1 @time, the block's time in milliseconds"},
}

// WithDialectAdvice adds the equivalent in SQLite's SQL to an error that another database's syntax caused.
func WithDialectAdvice(text string, err error) error {
	f := fault.Of(err)
	if f == nil || !slices.Contains([]string{fault.InvalidQuery, fault.ContractSyntax, fault.NotDeterministic, fault.UnknownName, fault.ArgumentMismatch}, f.ID) {
		return err
	}
	typing, bound := errors.AsType[*sqltype.Error](err)
	if _, value := errors.AsType[*sqlvalue.Error](err); value || bound && typing.Cause != sqltype.Syntax || strings.Contains(f.What, "no such column") {
		return err // the syntax was understood
	}
	for _, d := range sqlDialects {
		if d.is.MatchString(text) {
			return fault.New(f.ID, d.next, "%w", err)
		}
	}
	return err
}

type habit struct{ words, why, next string }

func (h habit) answers(word string) bool { return slices.Contains(strings.Fields(h.words), word) }

// ForeignCommand returns the error for a word in habits, or for a statement that begins with such a
// word; otherwise nil. It ignores a \ or . before the word, which the shells of psql and sqlite3
// use. where is the command that got the word.
func ForeignCommand(where, given string) error {
	given, _, _ = strings.Cut(strings.TrimSpace(given), " ")
	word := strings.ToLower(strings.Trim(given, `\.;`))
	for _, h := range habits {
		if h.answers(word) {
			return fault.New(fault.UnknownCommand, h.next, "%s has no %s: %s", where, given, h.why)
		}
	}
	return nil
}

// ForeignSetting returns the error for a setting of Git that names the user; otherwise nil.
func ForeignSetting(name string) error {
	if !identityHabit.answers(name) {
		return nil
	}
	return fault.New(fault.InvalidArgument, identityHabit.next, "there is no setting %s: %s", name, identityHabit.why)
}

// MisspeltForeignCommand returns the word in habits that differs from the given one by one letter, or "".
func MisspeltForeignCommand(given string) string {
	for _, h := range habits {
		for _, word := range strings.Fields(h.words) {
			if len(word) > 4 && distance(given, word) == 1 {
				return word
			}
		}
	}
	return ""
}

// ForeignFlag returns the error for a flag in flagHabits; otherwise nil.
func ForeignFlag(verb, flag string) error {
	flag, _, _ = strings.Cut(flag, "=")
	for _, h := range flagHabits[verb] {
		if h.answers(flag) {
			return fault.New(fault.UnknownFlag, h.next, "%s has no flag %s: %s", strings.TrimSpace("aergo "+verb), flag, h.why)
		}
	}
	return nil
}
