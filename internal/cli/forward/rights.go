package forward

import "strings"

// Rights are what the declaration of a command lets a daemon ask of the user's process. The zero value adds nothing to what every
// command gets: signatures for one ledger, reading the files that its arguments and flags name, and writing those of its output flags.
type Rights struct {
	LogsIn        bool   // it signs sessions with other servers
	OtherLedgers  bool   // it signs for more than one ledger
	Decrypts      bool   // it gets the key of one encrypted file
	RunsGit       bool   // it gets the variables and the stored token with which the user logs in at a Git host
	ErasesHistory bool   // it removes statements from the history of the SQL shell
	TextNamespace string // it signs texts in this namespace

	Files     map[string]Access // by path on the command line
	Trees     map[string]Access // the same for a folder and all below it
	Contracts []string          // sources, whose modules may be read
	Imports   []string          // the journals of a SQLite file may be read, and the table files of a folder
	// NamedAfter is a path in the ledger. The daemon may create a file in the current folder whose name comes from it.
	NamedAfter string
	TakesCalls bool // the files that the calls of --args, --batch and --csv name may be read

	HidesArguments bool // its arguments are not offered for reading
	HidesFlags     bool // neither are the values of its flags
}

// Access is a set of things that a daemon may do with a path. Each of them includes a look at its metadata.
type Access int

const (
	Read   Access = 1 << iota // the file, or the names in the folder
	Create                    // where nothing is
	change                    // overwrite or delete

	Write      = Create | change
	Everything = Read | Write
)

// PathsIn returns the files that a word can name: FILE, file://FILE, NAME=FILE or NAME=@FILE.
func PathsIn(word string) []string {
	_, value, _ := strings.Cut(word, "=")
	return []string{word, strings.TrimPrefix(word, "file://"), value, strings.TrimPrefix(value, "@")}
}
