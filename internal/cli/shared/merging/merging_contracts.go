package merging

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

// Joined handles contracts of which both sides of a merge deployed a new version. It writes a file
// with both changes for each, and prints how to deploy it.
func Joined(a *command.Context, m repo.MergeResult, into string) ([]jsonview.Joined, error) {
	AdviseSetval(a, m, into)
	var list []jsonview.Joined
	for _, j := range m.Joined {
		file, how, err := WriteJoined(a, j, into)
		if err != nil {
			return list, err
		}
		list = append(list, jsonview.Joined{Contract: j.Contract, File: file, Open: j.Open})
		a.Say("Both branches have deployed a new version of %s. %s keeps its own version, %s@%d. To apply the other change as well, these lines would differ:", j.Contract, into, j.Contract, j.Version)
		a.Merges().TextDiff(fmt.Sprintf("%s@%d", j.Contract, j.Version), j.Ours, file, j.Source)
		a.Next("%s", how)
	}
	return list, nil
}

// WriteJoined writes a contract with both changes to a new file. how is the command that deploys
// it.
func WriteJoined(a *command.Context, j repo.Joined, into string) (file, how string, err error) {
	file = j.Contract + ".merged.sql"
	for n := 2; ; n++ {
		if _, err := a.Disk.Lstat(a.Path(file)); errors.Is(err, fs.ErrNotExist) {
			break
		}
		file = fmt.Sprintf("%s.merged-%d.sql", j.Contract, n)
	}
	if j.Open > 0 {
		how = fmt.Sprintf("resolve %s between <<<<<<< and >>>>>>> in %s, then ", human.Plural(j.Open, "place"), file)
	}
	how += fmt.Sprintf("aergo deploy %s --name %s --branch %s", file, j.Contract, into)
	return file, how, a.Disk.WriteNew(a.Path(file), []byte(j.Source))
}
