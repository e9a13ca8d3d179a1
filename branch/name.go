package branch

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
)

// Name is the local name of a branch. Others know a branch by its ID until the directory
// registers its name.
type Name string

// Main is the name of the first branch, which every ledger has.
const Main Name = "main"

// MergeRequests is the name of the registered branch that records merge requests. It is never merged.
const MergeRequests = "merge-requests"

// ParseName checks a name: 1 to MaxName characters of A-Z a-z 0-9 . _ / -. Each part between
// slashes begins with a letter or digit, has no "..", and does not end in "." or ".lock".
// So a name is also a valid path and git branch name, and cannot be confused with
// revision syntax (~ ^ @ # : ..).
func ParseName(s string) (Name, error) {
	bad := func(why string) (Name, error) {
		return "", fault.New(fault.InvalidRefName, "choose a name like eu, eu/berlin or prices-2027",
			"%q is not a valid branch name: %s", s, why)
	}
	if s == "" {
		return bad("it is empty")
	}
	if len(s) > MaxName {
		return bad("it has more than 100 characters")
	}
	if s == "HEAD" || Name(s) != Main && unicode15.EqualFold(s, string(Main)) {
		return bad("it would be taken for HEAD or main")
	}
	for _, c := range []byte(s) {
		if !(c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.IndexByte("._/-", c) >= 0) {
			return bad("only A-Z, a-z, 0-9 and . _ / - are allowed")
		}
	}
	for part := range strings.SplitSeq(s, "/") {
		switch {
		case part == "":
			return bad("a slash needs a name on both sides")
		case part[0] == '.' || part[0] == '-' || part[0] == '_':
			return bad("each part between slashes must begin with a letter or digit")
		case strings.Contains(part, ".."):
			return bad(`".." means a range of revisions`)
		case strings.HasSuffix(part, "."), strings.HasSuffix(part, ".lock"):
			return bad(`a part between slashes must not end in "." or ".lock"`)
		}
	}
	return Name(s), nil
}

// Alias returns the name NAME-ID, under which a replica stores a branch that cannot have its own.
func (n Name) Alias(id ID) Name {
	suffix := "-" + id.Short()
	return n[:min(len(n), MaxName-len(suffix))] + Name(suffix)
}

// IsAliasOf reports whether a name is an [Name.Alias] of a branch.
func (n Name) IsAliasOf(id ID) bool { return strings.HasSuffix(string(n), "-"+id.Short()) }
