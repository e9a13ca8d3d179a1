// Package cli is the command line: it parses flags, calls package repo or the daemon, and prints. It decides nothing about
// a ledger.
//
// This package lists the commands in commands.go, runs one in dispatch.go, and has those about the program itself, such as help.
// explain.txt has the text of each error code. The other commands are in three layers:
//
//   - family/NAME has a family of commands. Each is declared in cmd_NAME.go, as a [cmdline.Command] with its flags, help, properties
//     and action. A large one has further files cmd_NAME_PART.go. No family imports another.
//   - shared/NAME has the steps that several families take, by subject.
//   - command has the [command.Context], which the functions of both take.
//
// [Run] gets its arguments, streams and environment from its caller, so a test or the demo can run a command inside the process:
//
//	code := cli.Run(ctx, []string{"aergo", "status", "--json"}, stdin, stdout, stderr, os.Getenv)
//
// If a daemon has the repository open, it runs the command instead: see forwarding.go, and [RunInDaemon] for its side.
//
// # Rules
//
//   - Flags may appear anywhere, also before the command, and "--" ends them.
//   - With --json, standard output is one JSON document, or JSON lines if the result is a stream. Errors are a JSON document on
//     standard error. Field names are stable. INTEGER is a number, BLOB a string "0x…", NULL is null, and a time is RFC 3339 in UTC.
//   - Output for people may change between versions. Text from a ledger loses its control characters before it is printed.
//   - Without a terminal the command never prompts. It fails with an error that names the flag which answers the question.
//   - The exit status follows from the error's code, see fault.ExitStatus.
//   - The key that signs is that of --key, or else AERGO_KEY, the name in the repository's .aergo/key, the only key in the key
//     folder, or "default".
package cli
