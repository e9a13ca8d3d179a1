package repo

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sync"
)

// Err returns the reasons of all branches that were refused, or nil. A fetch or clone is complete only if both its error and Err
// are nil.
func (f Fetched) Err() error {
	var all []error
	for _, b := range f.Branches {
		if b.Refused != nil {
			all = append(all, fmt.Errorf("branch %s did not move: %w", b.Name, b.Refused))
		}
	}
	return errors.Join(all...)
}

// Err returns the reasons of all branches and requests that were rejected, in either direction, or nil. A push is complete only if
// both its error and Err are nil.
func (p Pushed) Err() error {
	var all []error
	for _, b := range p.Sent {
		if b.Err != nil {
			all = append(all, fmt.Errorf("branch %s was not pushed: %w", b.Name, b.Err))
		}
	}
	for _, a := range p.Answers {
		if a.Err != nil {
			all = append(all, a.Err)
		} else if a.Receipt.Code != "" {
			all = append(all, refusal(a.Receipt))
		}
	}
	return errors.Join(append(all, p.Fetched.Err())...)
}

// checkNamed fails if a name among the wanted branches is not one of the offered names. A pattern may match nothing.
func checkNamed(wanted, offered []string) error {
	for _, name := range wanted {
		if name == "*" || strings.HasSuffix(name, "/*") || slices.Contains(offered, name) {
			continue
		}
		return fault.New(fault.NoSuchBranch, "Check the name, or leave out --branch to get all branches that you can read.", "the source has no branch %q that you can read", name)
	}
	return nil
}

// wants reports whether a branch of the source is among FetchOptions.Branches.
func (o FetchOptions) wants(h sync.Head) bool {
	return len(sync.Wanted([]sync.Head{h}, sync.Request{Branches: o.Branches})) > 0
}
