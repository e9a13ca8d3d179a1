package cmdline

// otherSpellings are commands and flags of Git, gh and Dolt. Package suggest answers those without an equivalent.
//
// Invariant: each form is a line that aergo would refuse, and its equivalent does what the form does in the other program.
var otherSpellings = []form{
	{commands: "pr,mr,pull-request,merge-request", now: "request"},
	{commands: "request create,request new", now: "request open"},
	{commands: "request open", flags: "body b", flag: renamed, to: "description"},
	{commands: "request open", flags: "t m message", flag: renamed, to: "title"},
	{commands: "request open", flags: "base B", flag: renamed, to: "into"},
	{commands: "request open", flags: "head H", flag: lastArgument},
	{commands: "request ls,request status", now: "request list"},
	{commands: "request view,request diff", now: "request show"},
	{commands: "request show", flags: "comments", flag: dropped},
	{commands: "request checkout", now: "switch --request"},
	{commands: "request review", flags: "approve a", flag: dropped, now: "request approve"},
	{commands: "request review", flags: "request-changes r", flag: dropped, now: "request changes"},
	{commands: "request review", flags: "comment c", flag: dropped, now: "request comment"},
	{commands: "request review", why: "each kind of review has its own command", next: "aergo request approve NUMBER · aergo request changes NUMBER TEXT · aergo request comment NUMBER TEXT"},
	{commands: "request comment,request changes", flags: "body b message m", flag: lastArgument},
	{commands: "request close", now: "request withdraw"},
	{commands: "request reject,request withdraw", flags: "comment c", flag: renamed, to: "message"},

	{commands: "tables,table ls,table list,schema show,schema,describe ARGUMENT,desc ARGUMENT", now: "sql .tables"},
	{commands: "sql,query", flags: "c e cmd command execute query", flag: lastArgument},
	{commands: "sql,query", flags: "r result-format", flag: renamed, to: "format"},
	{commands: "sql,query", flags: "csv", flag: dropped, add: "--format=csv"},
	{commands: "table import", why: "import names a table and its contract after the file", next: "aergo import FILE.csv"},
	{commands: "table rm,table mv,table cp", why: "SQL statements change tables", next: "aergo help sql"},
	{commands: "import", flags: "pk", flag: renamed, to: "primary-key"},
	{commands: "export", flags: "output o", flag: lastArgument},
	{commands: "table export ARGUMENT ARGUMENT,export ARGUMENT ARGUMENT", now: "export --table ARGUMENT"},

	{commands: "co", now: "checkout"},
	{commands: "history", now: "log"},
	{commands: "fsck", now: "verify"},
	{commands: "repo clone", now: "clone"},
	{commands: "log", flags: "after", flag: renamed, to: "since"},
	{commands: "log", flags: "max-count", flag: renamed, to: "n"},
	{commands: "branch END,tag END", flags: "list l", flag: dropped},
	{commands: "branch END", flags: "v vv", flag: dropped},
	{commands: "merge,pull,revert", flags: "no-edit", flag: dropped},
	{commands: "conflicts resolve", now: "resolve"},
	{commands: "remote rm", now: "remote remove"},

	{commands: "backup END,backup add,backup sync,backup sync-url,backup list,backup remove,backup restore", why: "a backup is a file that you name, and clone restores it", next: "aergo bundle create BACKUP"},
	{commands: "backup verify", now: "bundle verify"},
	{commands: "backup create,backup", now: "bundle create"},
	{commands: "bundle create", flags: "output o", flag: lastArgument},

	{commands: "whoami,auth status", now: "key show"},
	{commands: "auth login", now: "login"},
	{commands: "key create", now: "key new"},
	{commands: "org new", now: "org create"},
	{commands: "token create,token add", now: "token new"},
	{commands: "token delete,token remove,token rm", now: "token revoke"},
	{commands: "device delete,device revoke,device rm", now: "device remove"},
}
