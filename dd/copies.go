package dd

import (
	"strconv"

	"github.com/aergo-git/aergo-git/objectstore/object"
)

// An admin sets the number of copies of each file by a grant that gives nobody anything. Verifiers see only that grant, and the peers
// apply the setting.

const (
	// CopiesMark is the account of CopiesGrant. No key signs for it: it has the SHA-256 of "copies of files" in place of a descriptor's hash.
	CopiesMark object.Account = "ag1qxd5kke7pkf6kz35xdu42rt52j3tz7l4n4suut6q4u6hf0s6364lun5ny4g"
	// MaxCopies is the largest number of copies that can be set.
	MaxCopies = 16
)

// CopiesGrant returns the grant which says that so many peers keep the contents of each file.
func CopiesGrant(copies int) Grant {
	return Grant{Role: Caller, Pattern: TeamName + "/copies/" + strconv.Itoa(copies), Account: CopiesMark}
}

// Copies returns how many peers keep the contents of each file, or 0 if all replicas do. Of several grants, the largest applies.
func (s State) Copies() (int, error) {
	return remember(s, "copies of files", "", func() (int, error) {
		for copies := MaxCopies; copies > 0; copies-- {
			isGranted, err := s.HasGrant(CopiesGrant(copies))
			if err != nil {
				return 0, err
			}
			if isGranted {
				return copies, nil
			}
		}
		return 0, nil
	})
}

// ChangesForCopies returns the changes after which Copies returns a number. Between two of them, the old or the new number applies.
func (s State) ChangesForCopies(copies int) ([]Change, error) {
	var grants, revocations []Change
	for n := 1; n <= MaxCopies; n++ {
		isGranted, err := s.HasGrant(CopiesGrant(n))
		if err != nil {
			return nil, err
		}
		if n == copies && !isGranted {
			grants = append(grants, CopiesGrant(n))
		}
		if n != copies && isGranted {
			revocations = append(revocations, Revoke(CopiesGrant(n)))
		}
	}
	return append(grants, revocations...), nil
}
