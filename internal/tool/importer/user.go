package importer

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
	"github.com/aergo-git/aergo-git/repo"
)

// User accompanies the steps of an import. If the DB that package tables is given is also a User, that gets the steps. So the command
// can ask its questions, and show plans and progress.
type User interface {
	// Read is called for each contract. It calls open, and may call it again with answers in the Format of the options.
	Read(o Options, open Opener) (*File, error)
	// Confirm gets the files after Prepare. An error ends the import before anything is written.
	Confirm(present *repo.Repository, files Files) error
	// Load calls load once.
	Load(load Loader) (Loaded, error)
}

// An Opener reads the file of an import.
type Opener func(Options) (*File, error)

// A Loader writes an import. progress is LoadOptions.Progress.
type Loader func(progress func(rows int64)) (Loaded, error)

// Choices are the Options as a user states them.
type Choices struct {
	Contract    string
	Tables, Key []string
	Types       []string // each is COLUMN=TYPE
	Format      tablefile.Format
}

// Options checks the choices for a file. To name a table allows that it is added.
func (c Choices) Options(file string) (Options, error) {
	if c.Contract != "" {
		if err := CheckContractName(c.Contract, "aergo import "+file+" --as shop"); err != nil {
			return Options{}, err
		}
	}

	o := Options{Contract: c.Contract, Tables: slices.Clone(c.Tables), AddTables: len(c.Tables) > 0, Key: slices.Clone(c.Key), Format: c.Format}
	for _, text := range c.Types {
		t, err := ParseType(text)
		if err != nil {
			return Options{}, err
		}
		o.Types = append(o.Types, t)
	}
	return o, nil
}

var contractName = lazyregexp.New(`^[a-z][a-z0-9_]{0,62}$`)

// CheckContractName fails unless a new contract can have a name. next is the advice of the error.
func CheckContractName(name, next string) error {
	isReserved := strings.HasPrefix(name, "aergo_") || strings.HasSuffix(name, "_test")
	if isReserved || !contractName().MatchString(name) {
		return fault.New(fault.InvalidArgument, next, "%q cannot be the name of a contract: use lower-case letters, digits and _, begin with a letter, not with aergo_, and do not end in _test", name)
	}
	return nil
}
