package released

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A Difference is a result of today's code that is not the one that a story states.
type Difference struct {
	Place  string // the number of a line, or the name of a Go example
	Detail string
}

var acceptedEntry = regexp.MustCompile(`^(\S+) (wrong|refused|changed): \S`)

func (r *Release) accept(story, entry string) error {
	match := acceptedEntry.FindStringSubmatch(entry)
	if match == nil {
		return errors.New(`the places must be followed by "wrong:", "refused:" or "changed:", and the reason`)
	}
	if match[2] == "changed" && r.Name != First {
		return fmt.Errorf("a result of release %s may differ only if it was wrong or a refusal", r.Name)
	}
	r.accepted[story] = append(r.accepted[story], strings.Split(match[1], ",")...)
	return nil
}

// WithoutEndlessWaits returns a script in which each accepted line that loops until it sees a result fails at once. It would otherwise
// use up the time of the lines after it.
func (r *Release) WithoutEndlessWaits(story string, script []byte) []byte {
	lines := strings.Split(string(script), "\n")
	for i, line := range lines {
		if strings.HasPrefix(line, "exec sh -c 'until ") && slices.Contains(r.accepted[story], strconv.Itoa(i+1)) {
			lines[i] = "exec false"
		}
	}
	return []byte(strings.Join(lines, "\n"))
}

// Judge returns an error unless the differences that a story has shown are exactly the accepted ones.
func (r *Release) Judge(story string, found []Difference) error {
	var problems []error
	for _, place := range r.accepted[story] {
		atPlace := func(d Difference) bool { return d.Place == place }
		if !slices.ContainsFunc(found, atPlace) {
			problems = append(problems, fmt.Errorf("%s %s %s does not differ: remove it from testdata/differences.txt",
				r.Name, story, place))
		}
		found = slices.DeleteFunc(slices.Clone(found), atPlace)
	}

	for _, d := range found {
		problems = append(problems, fmt.Errorf("%s %s %s differs from the release:\n%s", r.Name, story, d.Place, d.Detail))
	}
	return errors.Join(problems...)
}
