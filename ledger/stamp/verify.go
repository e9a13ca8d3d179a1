package stamp

import (
	"crypto/x509"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Trust names the witnesses that a verifier believes. The zero value believes nobody.
type Trust struct {
	Roots   *x509.CertPool // of time-stamp authorities; those of the system never count
	Ledgers []object.Hash
}

// Nobody reports whether no stamp can be verified.
func (t Trust) Nobody() bool { return t.Roots == nil && len(t.Ledgers) == 0 }

// Finding is what a stamp shows to one verifier. Its texts are safe to print.
type Finding struct {
	Head
	Verified bool      `json:"verified"`
	Witness  string    `json:"witness"`               // unless Verified, only a claim
	Time     time.Time `json:"time,omitzero"`         // the block existed no later; zero unless Verified
	Claimed  time.Time `json:"claimed_time,omitzero"` // the time in a stamp that is not verified, if it has one
	Reason   string    `json:"reason,omitempty"`      // why it is not verified
}

// String continues a sentence that begins with the block.
func (f Finding) String() string {
	if !f.Verified {
		return fmt.Sprintf("has a stamp that is NOT verified, in the name of %q: %s", f.Witness, f.Reason)
	}
	return fmt.Sprintf("existed no later than %s UTC, says %s", f.Time.Format(time.DateTime), f.Witness)
}

// Verify checks a stamp. Without open, it verifies only those of authorities.
func (s Stamp) Verify(t Trust, open Opener) Finding {
	var said testimony
	var err error
	if s.Witness.IsZero() {
		said, err = s.verifyToken(t.Roots)
	} else {
		said, err = s.verifyRecord(t.Ledgers, open)
	}
	return said.about(s.Head, err)
}

// about returns the finding for a testimony. err says why it is not believed.
func (said testimony) about(h Head, err error) Finding {
	f := Finding{Head: h, Witness: printable(said.witness)}
	latest := said.latest.Add(time.Second - 1).Truncate(time.Second).UTC() // an upper bound is rounded up
	if latest.Year() > 9999 || latest.Year() < 1 {
		f.Reason = "its time is out of range"
	} else if err != nil {
		f.Claimed, f.Reason = latest, printable(err.Error())
	} else {
		f.Verified, f.Time = true, latest
	}
	return f
}

// testimony is what a stamp says, as far as it can be read.
type testimony struct {
	witness string
	latest  time.Time
}

func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return unicode.ReplacementChar
		}
		return r
	}, fmt.Sprintf("%.300s", text))
}
