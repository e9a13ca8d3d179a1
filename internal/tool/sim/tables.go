package sim

import (
	"crypto/sha256"
	_ "embed" // for the tables
	"encoding/json"
	"fmt"
	"math"
	"os"
)

// Operations are the rows of the cost table. Each has only what it costs beyond the others.
var Operations = [...]struct{ Name, What string }{
	opCall:         {"call", "a block with one call is pushed to an open ledger"},
	opMoreCall:     {"call+", "each further call in that block"},
	opTransfer:     {"transfer", "coins are sent, received and confirmed: 3 pushes, 2 fetches"},
	opMoreTransfer: {"transfer+", "each further transfer in these requests"},
	opRead:         {"read", "the owner of the other ledger fetches a block with one call"},
	opMoreRead:     {"read+", "each further call in that block"},
	opWake:         {"wake", "a sleeping ledger is opened, and closed later"},
	opCopy:         {"copy", "the same for a ledger that only the store has"},
	opPause:        {"pause", "the first push to an open ledger after 10 seconds"},
	opBase:         {"base", "a ledger is written to the store as a whole, every 1,000 pushes"},
	opSecond:       {"second", "a host runs for a second"},
}

const (
	opCall = iota
	opMoreCall
	opTransfer
	opMoreTransfer
	opRead
	opMoreRead
	opWake
	opCopy
	opPause
	opBase
	opSecond
)

// The quantities of a Cost.
const (
	CPU     = "host us"  // CPU time of the host's process
	Making  = "owner us" // CPU time with which the owner signs and executes the calls. The real run does not check it
	Wakings = "wakings"
	Writes  = "PUT+LIST" // requests to the store
	Reads   = "GET"
	Stored  = "B stored" // bytes sent to the store
	In      = "B in"     // bytes from clients
	Out     = "B out"    // bytes to clients
)

// Columns are all quantities.
var Columns = []string{Making, CPU, Wakings, Writes, Reads, Stored, In, Out}

// Cost has an amount of each quantity.
type Cost map[string]float64

// Plus returns c + times * d.
func (c Cost) Plus(times float64, d Cost) Cost {
	sum := Cost{}
	for _, name := range Columns {
		sum[name] = c[name] + times*d[name]
	}
	return sum
}

// Tables are the measurements on which a simulation rests.
type Tables struct {
	Measured
	Check *Check `json:"check,omitempty"`
}

// Measured are the results of small measurements on one host.
type Measured struct {
	Machine string          `json:"machine"`
	Yard    float64         `json:"yard"`   // microseconds of CPU time that a fixed computation took meanwhile
	Memory  float64         `json:"memory"` // most MB of the host while it opened and closed small ledgers
	Costs   map[string]Cost `json:"costs"`  // by the names of Operations
	Gossip  []Gossip        `json:"gossip"` // by growing number of machines
}

// Gossip is what package gossip did in virtual time.
type Gossip struct {
	Machines int `json:"machines"`
	Bytes    int `json:"bytes"`   // that a machine sends in a minute
	Seconds  int `json:"seconds"` // until all machines have missed a dead one
}

// Digest identifies the measurements.
func (m Measured) Digest() string {
	data, _ := json.Marshal(m) // numbers from JSON or from counters can be encoded
	return fmt.Sprintf("%x", sha256.Sum256(data))[:16]
}

// Check is a real run. Its hosts began with empty disks, and each call had a block of its own.
type Check struct {
	Tables  string  `json:"tables"` // digest of the tables, which were measured before the run
	Load    Load    `json:"load"`
	Calls   int     `json:"calls"`
	Seconds float64 `json:"seconds"`
	Yard    float64 `json:"yard"`   // as in Measured
	Memory  float64 `json:"memory"` // most MB of any host
	Total   Cost    `json:"total"`
}

// A check needs at least CheckLedgers and CheckHosts, and no forecast may miss by more than Tolerance.
const (
	CheckLedgers = 10_000
	CheckHosts   = 3
	Tolerance    = 0.2
)

//go:embed tables.json
var builtIn []byte

// Read reads tables from a file. An empty name means the tables that come with the program.
func Read(file string) (t Tables, err error) {
	data := builtIn
	if file != "" {
		if data, err = os.ReadFile(file); err != nil {
			return t, err
		}
	}
	if err := json.Unmarshal(data, &t); err != nil {
		return t, fmt.Errorf("%s has no cost tables: %w", file, err)
	}
	for _, op := range Operations {
		if t.Costs[op.Name] == nil {
			return t, fmt.Errorf("the cost tables lack the row %s. To measure them again: make scale", op.Name)
		}
	}
	if c := t.Check; c != nil && (c.Load.valid() != nil || c.Calls < 1 || c.Calls > sample || c.Seconds <= 0) {
		return t, fmt.Errorf("the real run in %s is not valid. To repeat it: make scale", file)
	}
	return t, nil
}

// Write writes the tables to a file.
func (t Tables) Write(file string) error {
	data, err := json.MarshalIndent(t, "", " ")
	if err != nil {
		return err
	}
	return os.WriteFile(file, append(data, '\n'), 0o644)
}

// Comparison is a quantity of the real run beside its forecast.
type Comparison struct {
	What           string
	Forecast, Real float64
}

// Miss returns by which share the forecast is too high.
func (c Comparison) Miss() float64 { return c.Forecast/c.Real - 1 }

// Compare predicts the real run, with another seed than that of the run. The quantities are for one call. The forecast of CPU
// time follows the yardstick, because the speed of a shared machine changes. The error says why the tables have not passed.
func (t Tables) Compare() (list []Comparison, err error) {
	c := t.Check
	if c == nil {
		return nil, fmt.Errorf("no real run has checked the cost tables")
	}
	load := c.Load
	load.Seed++
	n := float64(c.Calls)
	total := newWorld(load, t.Measured, c.Calls).run(n/c.Seconds, false).total
	total[CPU] *= c.Yard / t.Yard
	for _, name := range Columns[1:] {
		list = append(list, Comparison{name, total[name] / n, c.Total[name] / n})
	}
	list = append(list, Comparison{"MB of memory", t.Memory, c.Memory})
	if c.Tables != t.Digest() {
		return list, fmt.Errorf("the cost tables were changed after the real run")
	}
	if c.Load.Ledgers < CheckLedgers || c.Load.Hosts < CheckHosts {
		return list, fmt.Errorf("the real run had fewer than %d ledgers or %d hosts", CheckLedgers, CheckHosts)
	}
	for _, is := range list {
		if !(math.Abs(is.Miss()) <= Tolerance) { // NaN fails, too
			return list, fmt.Errorf("the forecast of %q misses the real run by %+.0f %%", is.What, 100*is.Miss())
		}
	}
	return list, nil
}
