package auditreport

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A Recipe has all inputs of a Report besides the ledger.
type Recipe struct {
	Ledger    objectstore.Hash `cbor:"1,keyasint,omitzero"`
	Directory objectstore.Hash `cbor:"2,keyasint,omitzero"` // the newest directory block; names and erasures are as of this one
	Period    Period           `cbor:"3,keyasint"`
	Claims    Claims           `cbor:"4,keyasint"`

	// The blocks whose content the signer's replica lacked, and the merges whose source it lacked.
	Unread     spans `cbor:"5,keyasint,omitempty"`
	Sourceless spans `cbor:"6,keyasint,omitempty"`

	Stamps   objectstore.Hash `cbor:"7,keyasint,omitzero"`  // the block whose state has the stamps; zero if the replica lacked it
	Verified spans            `cbor:"8,keyasint,omitempty"` // positions of the listed stamps that the signer has verified
}

// Claims are what the signer says about their own verification. Nobody can recompute them.
type Claims struct {
	Time      int64    `cbor:"1,keyasint"` // ms since 1970
	Program   string   `cbor:"2,keyasint"`
	Verdict   string   `cbor:"3,keyasint"`
	NotProven []string `cbor:"4,keyasint,omitempty"`
	Outcome   string   `cbor:"5,keyasint"`

	stamps []stamp.Finding // only the signer has them
}

// The outcomes of a verification. After a failure the report lists nothing, because no content can be trusted.
const (
	outcomeValid      = "valid"
	outcomeIncomplete = "incomplete"
	outcomeFailed     = "failed"
)

// NewRecipe returns the recipe for a selection. Call it before the verification, which then covers all that the recipe names.
func NewRecipe(l *ledger.Ledger, s Selection) (Recipe, error) {
	b, err := l.Branch(s.Branch)
	if err != nil {
		return Recipe{}, err
	}
	period, err := s.resolve(l, b)
	if err != nil {
		return Recipe{}, err
	}
	directory, err := l.DD().Head()
	if err != nil {
		return Recipe{}, err
	}
	return Recipe{Ledger: l.ID(), Directory: directory.Block().ID, Period: period, Stamps: b.Head}, nil
}

// Claim records a verification that has ended at a time.
func (r *Recipe) Claim(v Verification, now time.Time) {
	c := Claims{Time: now.UnixMilli(), Program: v.Program, Verdict: strings.TrimSpace(Verdict(v.Failed, v.Full)), Outcome: outcomeValid}
	c.NotProven = unchecked(v.Found, v.Full, v.Known)
	if witnessed := r.Period.witnessed(v.Stamps); witnessed != "" {
		c.Verdict, c.stamps = c.Verdict+"\n"+witnessed, v.Stamps
	} else {
		c.NotProven = append(c.NotProven, "That the owner has not rewritten the whole history. The signer has verified no stamp of an outside witness.")
	}
	if fault.Is(v.Failed, audit.IncompleteCode) {
		c.Outcome = outcomeIncomplete
	} else if v.Failed != nil {
		c.Outcome, c.NotProven = outcomeFailed, []string{"Anything. The verification has failed, so the report lists no changes."}
	}
	r.Claims = c
}

const (
	recipeMarker = "aergo-report-1:"
	// maxRecipe is how far a file is searched for its recipe, in bytes. A recipe has about 1 KB.
	maxRecipe = 4 << 20
)

var recipePattern = lazyregexp.New(recipeMarker + `([\w-]+)`)

// encode returns the recipe as a word that needs no escapes in HTML or XML.
func (r Recipe) encode() (string, error) {
	data, err := wire.Marshal(r)
	return recipeMarker + base64.RawURLEncoding.EncodeToString(data), err
}

// findRecipe decodes the first recipe in a text.
func findRecipe(text []byte) (r Recipe, err error) {
	found := recipePattern().FindSubmatch(text[:min(len(text), maxRecipe)])
	if found == nil {
		return r, errors.New("it does not say how it was computed")
	}
	data, err := base64.RawURLEncoding.AppendDecode(nil, found[1])
	if err == nil {
		err = wire.Unmarshal(data, &r)
	}
	return r, err
}

// spans is a set of numbers: the first and last of each run, ascending.
type spans [][2]branch.Number

// add adds a number that is greater than all others.
func (s *spans) add(n branch.Number) {
	if last := len(*s) - 1; last >= 0 && (*s)[last][1]+1 == n {
		(*s)[last][1] = n
	} else {
		*s = append(*s, [2]branch.Number{n, n})
	}
}

func (s spans) has(n branch.Number) bool {
	i, _ := slices.BinarySearchFunc(s, n, func(run [2]branch.Number, n branch.Number) int { return cmp.Compare(run[1], n) })
	return i < len(s) && s[i][0] <= n
}

func (s spans) String() string {
	return strings.Join(slicesx.Map(s, func(run [2]branch.Number) string {
		if run[0] == run[1] {
			return fmt.Sprintf("#%d", run[0])
		}
		return fmt.Sprintf("#%d to #%d", run[0], run[1])
	}), ", ")
}
