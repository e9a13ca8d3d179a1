package pgclient

import (
	"fmt"
	"io"
)

// Dialect gives the statements of one client their meaning.
type Dialect interface {
	// Start applies the settings with which the client connects.
	Start([]Setting) error
	// Reported returns the settings whose values the client is told, always in the same order.
	Reported() []Setting
	// Split returns the statements of a script, without empty ones.
	Split(script string) ([]Statement, error)
	// Explain returns an error as the client gets it. The transaction has not been aborted yet.
	Explain(error) error
	// Ended is called after each transaction, and after each batch outside one.
	Ended(committed bool)
	// Close frees what the dialect holds.
	Close()
}

// Setting is a run-time parameter of a session.
type Setting struct{ Name, Value string }

// Statement is one statement of a dialect. Without parameters it can run unprepared.
type Statement interface {
	fmt.Stringer
	// Prepare fixes the types of the parameters. declared has the OIDs that the client has chosen, or 0 for each.
	Prepare(declared []uint32) (Signature, error)
	// Columns returns the columns that Run would give now, or nil.
	Columns() ([]Column, error)
	// Decode reads the value of a parameter, where nil is NULL. It does not keep data.
	Decode(param int, data []byte, format int16) (any, error)
	// Run runs the statement with the results of Decode.
	Run(args []any) (*Result, error)
}

// Signature is what the protocol must know about a prepared statement.
type Signature struct {
	Params    []uint32 // the OIDs of their types
	OnlyReads bool     // running it has no effect, so Bind may do that
	Varies    bool     // its columns are those of the cursor or statement that it names
}

// Peer is the connection, as a running statement uses it.
type Peer interface {
	// Notice sends a message with the severity NOTICE or WARNING.
	Notice(severity, state, text string)
	// CopyIn asks the client for the data of COPY FROM STDIN.
	CopyIn(columns int, format int16) io.Reader
	// ClosePortals closes the portals at the end of a transaction.
	ClosePortals()
}
