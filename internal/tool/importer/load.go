package importer

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// LoadOptions say where and how to load rows.
type LoadOptions struct {
	Key    crypto.Signer
	Branch string // empty: the current branch
	Other  Other  // what to do if the table has a row with the same key and other values
	// Progress gets the number of durable rows, from another goroutine.
	Progress func(rows int64)
}

// Other says what to do if the table has a row with the same key but other values.
type Other uint8

const (
	Refuse Other = iota // end the import before the row, with an error that names it
	Skip                // keep the row of the table
	Update              // replace the row by that of the file
)

// Loaded is the result of a load.
type Loaded struct {
	Rows     int64 `json:"rows"`     // added to the contract
	Repeated int64 `json:"repeated"` // skipped: the table had them with the same values
	Updated  int64 `json:"updated"`  // replaced or kept, by LoadOptions.Other
	Skipped  int64 `json:"skipped"`
	Ignored  int64 `json:"ignored,omitempty"` // sent, but the action of the contract did not store them
	Again    int64 `json:"-"`                 // rows of Rows that equal an existing row, in tables without their own key
	Calls    int   `json:"calls"`
	Blocks   int   `json:"blocks"`
	Deployed int   `json:"-"` // number of deployed versions of the contract
}

// Load deploys the draft, or widens the deployed contract if necessary (see Prepare), and loads the rows
// that the table does not have yet. After an error, rows loaded before it stay; another Load
// continues from there.
func (f *File) Load(ctx context.Context, r *repo.Repository, o LoadOptions) (Loaded, error) {
	s := &sender{LoadOptions: o, file: f}
	inForce, err := f.Prepare(ctx, r, o.Branch)
	if err != nil {
		return s.loaded, err
	}
	deploy := func(source string, options ...repo.DeployOptions) error {
		_, err := r.Deploy(ctx, o.Key, o.Branch, f.Draft.Contract, source, options...)
		if err == nil {
			s.loaded.Deployed++
		}
		return err
	}
	whole, loading := f.Draft.Source(), f.Draft.loading()
	if inForce == "" {
		if err := deploy(loading); err != nil {
			return s.loaded, err
		}
		inForce = loading
	}
	if w := f.Widening; w != nil {
		if err := deploy(w.Source, repo.DeployOptions{Replaces: &w.replaces}); err != nil {
			return s.loaded, w.failed(err)
		}
	}
	if err := s.tables(ctx, r); err != nil {
		return s.loaded, err
	}
	if inForce == loading && loading != whole { // also after an import that was interrupted
		if err := deploy(whole); err != nil {
			return s.loaded, fmt.Errorf("all rows are loaded, but the complete contract cannot be deployed: %w", err)
		}
	}
	return s.loaded, nil
}

// sender sends rows as calls.
type sender struct {
	LoadOptions
	file   *File
	writer *repo.Writer
	priced bool                    // see chargesForLimit
	stop   context.CancelCauseFunc // ends the import after a refused call

	mu      sync.Mutex // guards what follows, because the Writer reports from its own goroutine
	calls   []call     // all calls, by their number
	loaded  Loaded
	applied []appliedCall // the durable calls, in order
	sent    int64         // the rows of these calls
}

// appliedCall is a call that a block has.
type appliedCall struct {
	call
	result repo.Result
}

// call is a call of load_T with several rows, or of add_T with one.
type call struct {
	table         *Table
	first, last   int64 // places in the file
	rows, updated int64 // updated counts the rows whose keys the table has
}

// tables sends the rows of all tables, and waits until they are durable.
func (s *sender) tables(ctx context.Context, r *repo.Repository) (err error) {
	ctx, s.stop = context.WithCancelCause(ctx)
	defer s.stop(nil)
	if s.priced, err = chargesForLimit(r, s.Branch); err != nil {
		return err
	}
	if s.writer, err = r.NewWriter(s.Key, s.Branch, callsInBlock, s.report); err != nil {
		return err
	}
	s.writer.OmitFailed = true
	for _, t := range s.file.Draft.Tables {
		if err = s.table(ctx, r, t); err != nil {
			break
		}
	}
	closed := s.writer.Close(context.WithoutCancel(ctx)) // stores the submitted calls, even after an interruption
	counted := s.countStored(r)
	return cmp.Or(context.Cause(ctx), closed, err, counted)
}

// chargesForLimit tells whether a call on the branch pays for a part of its gas limit, even if it uses less.
func chargesForLimit(r *repo.Repository, branch string) (bool, error) {
	record, err := r.Ledger().Record(branch)
	if err != nil {
		return false, err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return false, err
	}
	engine, err := state.Engine()
	if err != nil || engine == 1 {
		return false, err
	}
	price, err := state.Price(record.ID)
	return price != nil, err
}

// table sends the rows of one table that the ledger does not have yet.
func (s *sender) table(ctx context.Context, r *repo.Repository, t *Table) error {
	known, err := s.file.stored(ctx, r, s.Branch, t)
	if err != nil {
		return err
	}
	c := call{table: t}
	var lines []byte // of the call, as JSON, each after a comma
	flush := func() error {
		if c.rows == 0 {
			return nil
		}
		args := map[string]any{"rows": "[" + string(lines[1:]) + "]"}
		if c.updated > 0 {
			args["update"] = int64(1)
		}
		err := s.send(ctx, c, "load_", args)
		c, lines = call{table: t}, lines[:0]
		return err
	}
	err = s.file.rows(ctx, t, func(at int64, row []any) error {
		there, same := known.look(t, row)
		switch {
		case there && same:
			s.count(func(l *Loaded) { l.Repeated++ })
			return nil
		case there && s.Other == Skip:
			s.count(func(l *Loaded) { l.Skipped++ })
			return nil
		case there && s.Other == Refuse:
			return s.refuse(t, at, row)
		}
		line := toJSON(row)
		if len(line) > limitsOf(s.file.Draft.Dialect).call { // too long for load_T
			args := map[string]any{}
			for i, v := range row {
				args[t.Columns[i].Name] = v
			}
			return s.send(ctx, call{t, at, at, 1, 0}, "add_", args)
		}
		if len(lines)+len(line) > usualCall {
			if err := flush(); err != nil {
				return err
			}
		}
		if c.rows == 0 {
			c.first = at
		}
		if there {
			c.updated++
		}
		c.last = at
		c.rows++
		lines = append(append(lines, ','), line...)
		return nil
	})
	s.count(func(l *Loaded) { l.Again += known.again })
	return cmp.Or(flush(), err) // rows before a refused one stay
}

func (s *sender) send(ctx context.Context, c call, action string, args map[string]any) error {
	s.mu.Lock()
	n := len(s.calls)
	s.calls = append(s.calls, c)
	s.mu.Unlock()
	gas := uint64(sqlcontract.MaxGas)
	if s.priced && c.rows > 1 { // several rows are short; a single one may be long
		gas = sqlcontract.DefaultGas
	}
	return s.writer.Add(ctx, n, repo.Call{
		Contract: s.file.Draft.Contract, Action: action + c.table.Name, Args: args, Branch: s.Branch, GasLimit: gas,
	})
}

// report handles the result of a call. The Writer calls it.
func (s *sender) report(n int, res repo.Result, err error) {
	s.count(func(*Loaded) {
		c := s.calls[n]
		if err != nil {
			s.stop(fmt.Errorf("%ss %d to %d of %s were not written; correct the file or the contract and import again: %w", c.table.line, c.first, c.last, short(c.table.From), err))
			return
		}
		s.applied = append(s.applied, appliedCall{c, res})
		s.sent += c.rows
	})
}

// count updates the result, and reports the progress.
func (s *sender) count(change func(l *Loaded)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.loaded)
	if l := s.loaded; s.Progress != nil {
		s.Progress(s.sent + l.Repeated + l.Skipped)
	}
}

// refuse is the error about a row whose key the table has with other values.
func (s *sender) refuse(t *Table, at int64, row []any) error {
	return fault.New(fault.UniqueViolation, "To replace such rows with those of the file, add --update. To keep them, add --skip.",
		"%s: a row of %s with this key is there already, with other values: %s", t.place(at), t.Name, t.keyText(row))
}

// toJSON gives a row as a JSON array, with BLOBs in hex. DECIMALs and REALs are texts, which no reader of JSON rounds.
func toJSON(row []any) []byte {
	cells := slices.Clone(row)
	for i, v := range cells {
		switch v := v.(type) {
		case []byte:
			cells[i] = hex.EncodeToString(v)
		case float64:
			cells[i] = strconv.FormatFloat(v, 'g', -1, 64)
		}
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false) // fewer bytes
	_ = e.Encode(cells)    // texts, numbers and null can always be written
	return bytes.TrimSpace(b.Bytes())
}
