package cmdline

const (
	directoryCommands = "branch,tag,identity add,identity add-key,identity rotate,identity revoke,grant,revoke,visibility,peers add,peers remove," +
		"dd threshold,dd engine,dd producer,dd anchor,dd resolve" // branch includes protect, unprotect and takeover
	signedCommands = directoryCommands + ",call,deploy"
)

// earlierForms are the commands and flags of the release of format 0 that help no longer lists.
var earlierForms = []form{
	{commands: signedCommands, flags: "sign-only", now: "request *", flag: dropped, add: "--output=-"},
	{commands: signedCommands + ",approve", flags: "unsigned", now: "request *", add: "--output=-"},
	{commands: signedCommands + ",approve", flags: "as", now: "request *"},
	{commands: directoryCommands, flags: "output o", now: "request *", othersSign: true},
	{commands: "approve", flags: "output o", now: "request *"},
	{commands: "call,deploy", flags: "output o", why: "only a request is written to a file", next: "aergo request call CONTRACT.ACTION NAME=VALUE -o FILE · aergo request deploy FILE.sql -o FILE"},

	{commands: "dd sign", flags: "detached signature", why: "to sign with a key that only SSH can access, use ssh-agent", next: "aergo request sign ID --key agent:COMMENT"},
	{commands: "dd propose", now: "request"},
	{commands: "dd pending ARGUMENT", now: "request show"},
	{commands: "dd pending", now: "request"},
	{commands: "dd sign", now: "request sign"},
	{commands: "dd submit", now: "submit"},
	{commands: "dd drop", now: "request drop"},
	{commands: "dd watch", why: "dd log lists the changes of the directory", next: "aergo dd log"},

	{commands: "submit", flags: "branch b", why: "a request names its branch", next: "aergo submit FILE"},
	{commands: "submit", flags: "dry-run", now: "request show", flag: dropped},
	{commands: "approve", flags: "add", now: "submit", flag: unwrapped},
	{commands: "approve", flags: "list l", why: "a dry run of the merge tells which approvals are missing", next: "aergo merge SRC --dry-run"},
	{commands: "give", flags: "to", why: "the producer of the origin runs the calls from a file", next: "aergo give TX -o FILE · aergo -C ORIGIN submit FILE"},

	{commands: "dev", flags: "once", now: "dev", flag: dropped, add: "--watch=false"},
	{commands: "dev", flags: "no-deploy", now: "test", flag: dropped, add: "--watch"},
	{commands: "dev", why: "test watches the files, and deploy takes a scratch branch", next: "aergo test --watch · aergo branch NEW --scratch · aergo deploy FILE.sql --branch NEW"},
	{commands: "merge-rule", why: "a MERGE RULE is part of the source of its contract", next: "aergo contract show CONTRACT · aergo deploy FILE.sql"},
	{commands: "diff", flags: "conflicts", why: "a dry run of the merge lists the conflicts", next: "aergo merge SRC --consistent --dry-run"},
	{commands: "resolve", flags: "reset", why: "--undo reopens single conflicts, and a new merge reopens all of them", next: "aergo resolve --undo PATH · aergo merge --abort"},
	{commands: "key export", why: "a key is an OpenSSH file, which you can copy", next: "aergo key show NAME"},
	{commands: "key unlock", why: "ssh-add loads the file of a key into ssh-agent", next: "aergo key show NAME · ssh-add FILE"},
	{commands: "help", flags: "man", why: "help has the same text", next: "aergo help -a"},
}
