package workcopy_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/workcopy"
)

// A listLine is a line of a CSV file. Nobody edits its first three cells.
type listLine struct {
	id    int
	cells []string
}

// A list is what one person has in their file.
type list struct {
	header []string
	lines  []listLine
}

func (l list) text() string {
	text := strings.Join(l.header, ",") + "\r\n"
	for _, line := range l.lines {
		text += strings.Join(line.cells, ",") + "\r\n"
	}
	return text
}

func (l list) clone() list {
	copied := list{header: slices.Clone(l.header)}
	for _, line := range l.lines {
		copied.lines = append(copied.lines, listLine{line.id, slices.Clone(line.cells)})
	}
	return copied
}

func (l list) indexOf(id int) int {
	return slices.IndexFunc(l.lines, func(line listLine) bool { return line.id == id })
}

// A team has two people, each with a branch, who edit one list without getting in each other's way: each has a column, and the lines that only
// they delete or move. They also make equal corrections.
type team struct {
	*testing.T
	random *rand.Rand
	path   string
	people [2]testDB
	lists  [2]list
	merged list // has the right lines, in any order

	lastID    int
	isClaimed map[int]bool    // a line that somebody has added, deleted or moved since the last merge
	edited    [2]map[int]bool // the lines that each has edited since then
	story     []string
}

const sharedColumn = 5

func (m *team) newLine() listLine {
	m.lastID++
	id := m.lastID
	return listLine{id, []string{fmt.Sprint(id), fmt.Sprintf("\"place, %d\"", id), fmt.Sprint("street ", id), m.cell(), m.cell(), m.cell(), "a", "b"}}
}

// cell returns a new value. Few have an unusual spelling, so that the usual one of a column stays.
func (m *team) cell() string {
	spellings := append(slices.Repeat([]string{"%d"}, 12), `"%d"`, "  %d", "%d.50")
	return fmt.Sprintf(spellings[m.random.IntN(len(spellings))], 100+m.random.IntN(1_000_000))
}

func (m *team) edit(person int) {
	own, other := &m.lists[person], &m.lists[1-person]
	at := m.random.IntN(len(own.lines))
	id := own.lines[at].id
	isFree := !m.isClaimed[id]
	set := func(l *list, column int, cell string) { l.lines[l.indexOf(id)].cells[column] = cell }

	switch kind := m.random.IntN(12); {
	case kind < 3:
		line := m.newLine()
		m.isClaimed[line.id] = true
		m.merged.lines = append(m.merged.lines, listLine{line.id, slices.Clone(line.cells)})
		own.lines = slices.Insert(own.lines, at, line)
		if kind == 0 {
			other.lines = append(other.lines, listLine{line.id, slices.Clone(line.cells)})
		}
	case kind == 3 && isFree && !m.edited[1-person][id]:
		m.isClaimed[id] = true
		own.lines = slices.Delete(own.lines, at, at+1)
		m.merged.lines = slices.Delete(m.merged.lines, m.merged.indexOf(id), m.merged.indexOf(id)+1)
	case kind == 4 && isFree:
		m.isClaimed[id] = true
		line := own.lines[at]
		own.lines = slices.Delete(own.lines, at, at+1)
		own.lines = slices.Insert(own.lines, m.random.IntN(len(own.lines)), line)
	case kind == 5 && isFree && !m.edited[person][id] && !m.edited[1-person][id]:
		cell := m.cell()
		m.edited[0][id], m.edited[1][id] = true, true
		set(own, sharedColumn, cell)
		set(other, sharedColumn, cell)
		set(&m.merged, sharedColumn, cell)
	case kind == 6 && m.random.IntN(3) == 0:
		name := fmt.Sprint("count", m.random.IntN(1_000_000))
		own.header[6+person], m.merged.header[6+person] = name, name
	case isFree:
		cell := m.cell()
		m.edited[person][id] = true
		set(own, 3+person, cell)
		set(&m.merged, 3+person, cell)
	}
}

func (m *team) must(what string, _ any, err error) {
	m.Helper()
	m.story = append(m.story, what)
	if err != nil {
		m.Fatalf("%v, after\n%s", err, strings.Join(m.story, "\n"))
	}
}

// visit brings the file to the branch of a person, and returns it.
func (m *team) visit(person int) string {
	done, err := workcopy.Update(m.Context(), m.people[person], "list")
	m.must("switch", done, err)
	return string(must(os.ReadFile(m.path)))
}

func (m *team) commit(person int) { m.commitText(person, m.lists[person].text()) }

func (m *team) commitText(person int, text string) {
	m.visit(person)
	check(os.WriteFile(m.path, []byte(text), 0o600))
	done, err := workcopy.Commit(m.Context(), m.people[person], "list", workcopy.CommitOptions{})
	m.must(m.people[person].branch+" commits\n"+text, done, err)
}

// mergeBothWays checks the file of the first target. The other branch must then get the same one.
func (m *team) mergeBothWays(first int) {
	var results []string
	for _, person := range []int{first, 1 - first} {
		db := m.people[person]
		o := repo.MergeOptions{Into: db.branch}
		done, err := db.r.Merge(m.Context(), db.key, m.people[1-person].branch, o)
		m.must(fmt.Sprintf("merge %+v", o), done, err)
		results = append(results, m.visit(person))
	}

	got, want := strings.SplitAfter(results[0], "\n"), strings.SplitAfter(m.merged.text(), "\n")
	if results[0] != results[1] || !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		m.Fatalf("the merges give\n%s\n%s\nand the lines should be\n%s\nafter\n%s", results[0], results[1], m.merged.text(), strings.Join(m.story, "\n"))
	}
	place := func(l listLine) int { return slices.Index(got, strings.Join(l.cells, ",")+"\r\n") }
	slices.SortFunc(m.merged.lines, func(a, b listLine) int { return place(a) - place(b) })

	m.lists = [2]list{m.merged.clone(), m.merged.clone()}
	m.isClaimed, m.edited = map[int]bool{}, [2]map[int]bool{{}, {}}
}

func TestTwoPeopleWhoEditOneListGetBothTheirEdits(t *testing.T) {
	random := rand.New(rand.NewPCG(seed.New(t), 0))
	for story := range 12 {
		db, dir, remove := openDB()
		m := &team{T: t, random: random, path: filepath.Join(dir, "list.csv"), isClaimed: map[int]bool{}, edited: [2]map[int]bool{{}, {}}}
		m.merged.header = []string{"id", "name", "street", "first", "second", "both", "count_a", "count_b"}
		for range 20 {
			m.merged.lines = append(m.merged.lines, m.newLine())
		}
		m.merged.lines[0].cells[3], m.merged.lines[0].cells[4], m.merged.lines[0].cells[5] = "0.5", "0.5", "0.5"
		m.lists = [2]list{m.merged.clone(), m.merged.clone()}

		check(os.WriteFile(m.path, []byte(m.merged.text()), 0o600))
		key := [][]string{{"id"}, {}}[story%2]
		done, err := workcopy.Track(t.Context(), db, m.path, workcopy.TrackOptions{Tables: &workcopy.TableOptions{Keys: map[string][]string{"": key}}})
		m.must(fmt.Sprint("track with the key ", key, "\n", m.merged.text()), done, err)
		m.people = [2]testDB{db, db.newBranch("other")}

		for range 3 {
			for range 1 + random.IntN(4) {
				person := random.IntN(2)
				for range 1 + random.IntN(4) {
					m.edit(person)
				}
				m.commit(person)
			}
			m.commit(0)
			m.commit(1)
			m.mergeBothWays(random.IntN(2))
		}
		remove()
	}
}

func TestMergesOfFiles(t *testing.T) {
	for name, files := range map[string][4]string{ // the base, the two sides, and the merged file
		"a spelling follows a renamed header":              {"id,version\na,1.9\n", "id,release\na,1.9\n", "id,version\na,1.10\nb,\"2\"\n", "id,release\na,1.10\nb,\"2\"\n"},
		"zeros belong to their number":                     {"id,n\na,1.1\n", "id,n\na,1.10\n", "id,n\na,1.3\n", "id,n\na,1.3\n"},
		"a column becomes TEXT":                            {"id,n\na,1.50\nb,2.5\n", "id,n\nc,007\na,1.50\nb,2.5\n", "id,n\na,1.7\nb,2.5\nd,3.10\n", "id,n\nc,007\na,1.7\nb,2.5\nd,3.10\n"},
		"both add one column":                              {"id\na\nb\n", "id,n\na,1\nb,\n", "id,n\na,\nb,2.50\n", "id,n\na,1\nb,2.50\n"},
		"only one fills the new column":                    {"id\na\n", "id,n\na,1\n", "id,n\na,\n", "id,n\na,1\n"},
		"each adds a column":                               {"id,n\na,x\n", "id,n,u\na,x,y\n", "id,w,n\na,z,x\n", "id,w,n,u\na,z,x,y\n"},
		"an empty column is renamed":                       {"id,note\na,\n", "id,remark\na,\n", "id,note\na,x\n", "id,remark\na,x\n"},
		"a blank line stays single":                        {"id,n\na,1\n\nb,2\nc,3\n", "id,n\na,1\n\nx,9\nb,2\nc,3\n", "id,n\na,1\n\nc,3\n", "id,n\na,1\n\nx,9\nc,3\n"},
		"a key becomes TEXT":                               {"id,n\n1,a\n2,b\n", "id,n\n007,c\n1,a\n2,b\n", "id,n\n1,A\n4,d\n", "id,n\n007,c\n1,A\n4,d\n"},
		"a new line loses a dropped column":                {"id,n,p\na,x,1\n", "id,n\na,x\n", "id,n,p\na,x,1\nb,y,2\n", "id,n\na,x\nb,y\n"},
		"without a key, an equal line beside a new column": {"n,p\na,1\n", "n,p,x\na,1,\nc,3,w\n", "n,p\na,1\nc,3\n", "n,p,x\na,1,\nc,3,w\n"},
		"both change one key":                              {"id,n\nT,Tea\n", "id,n\nTT,Tea\n", "id,n\nTX,Tea\n", ""},
		"another column of yes and no": {
			"id,paid\na,yes\nb,no\nc,yes\nd,no\n", "id,sent\na,yes\nb,yes\nc,no\nd,no\n", "id,paid\na,no\nb,no\nc,yes\nd,no\n", "",
		},
	} {
		for first := range 2 {
			t.Run(fmt.Sprint(name, " ", first), func(t *testing.T) {
				db, dir, remove := openDB()
				defer remove()
				m := &team{T: t, path: filepath.Join(dir, "list.csv")}
				check(os.WriteFile(m.path, []byte(files[0]), 0o600))
				keys := map[string][]string{"": nil}
				if strings.HasPrefix(files[0], "id") {
					keys[""] = []string{"id"}
				}
				must(workcopy.Track(t.Context(), db, m.path, workcopy.TrackOptions{Tables: &workcopy.TableOptions{Keys: keys}}))
				m.people = [2]testDB{db, db.newBranch("other")}
				m.commitText(0, files[1+first])
				m.commitText(1, files[2-first])

				done, err := db.r.Merge(t.Context(), db.key, "other", repo.MergeOptions{})
				if mustStop := files[3] == ""; mustStop != (err != nil || len(done.Conflicts) > 0) {
					t.Fatalf("the merge gives %v, and the conflicts %+v", err, done.Conflicts)
				} else if got := m.visit(0); !mustStop && got != files[3] {
					t.Errorf("the merged file is %q, want %q", got, files[3])
				}
			})
		}
	}
}
