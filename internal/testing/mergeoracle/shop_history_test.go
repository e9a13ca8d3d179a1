package mergeoracle

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// A shopHistory is a ledger that has the edits of a story. On a server, a has edited main, and the edits of b wait in a clone.
type shopHistory struct {
	*driver
	branches map[string]*shopBranch
	units    map[objectstore.Hash]*shopUnit // by transaction
}

func (h *shopHistory) begin(s shopStory) error {
	h.branches, h.units = s.branches(), map[objectstore.Hash]*shopUnit{}
	if err := h.open(""); err != nil {
		return err
	}
	if err := h.deploy(s.contract()); err != nil {
		return err
	}
	if err := h.commitAll(h.branches["main"], "main"); err != nil {
		return err
	}

	placeOfA, create := "main", h.addClone
	if h.deployment == inFolder {
		placeOfA, create = "a", h.createBranch
		if err := create("a"); err != nil {
			return err
		}
	}
	if err := create("b"); err != nil {
		return err
	}
	if err := h.commitAll(h.branches["a"], placeOfA); err != nil {
		return err
	}
	return h.commitAll(h.branches["b"], "b")
}

// commitAll makes the units of a model on a branch, which must then have the rows of the model.
func (h *shopHistory) commitAll(b *shopBranch, name string) error {
	h.noteSwitch(name)
	for i, u := range b.units {
		if err := h.commit(u, name, b.units[:i]); err != nil {
			return err
		}
		if err := h.deliverEdit(name); err != nil {
			return err
		}
		if err := h.noteTransactions(u, name); err != nil {
			return err
		}
	}

	got, err := h.readShop(name)
	if err != nil {
		return err
	}
	if got.String() != b.now.String() {
		return fmt.Errorf("the model does not describe the edits. It has:\n%sThe branch has:\n%s", b.now, got)
	}
	return nil
}

func (h *shopHistory) commit(u *shopUnit, branch string, earlier []*shopUnit) error {
	if u.reverts == nil {
		script := strings.Join(u.statements, "; ")
		if len(u.statements) > 1 {
			script = "BEGIN; " + script + "; COMMIT"
		}
		return h.runSQL(branch, []string{script})
	}

	r, name := h.locate(branch)
	head := name
	if h.isClone(branch) { // only this name includes the waiting work
		head = "HEAD"
	}
	revision := fmt.Sprintf("%s~%d", head, len(earlier)-1-slices.Index(earlier, u.reverts))
	h.note("aergo revert %s --yes", revision)
	_, err := r.Revert(h.ctx, h.key, revision, repo.RevertOptions{Into: name})
	return err
}

func (h *shopHistory) noteTransactions(u *shopUnit, branch string) error {
	made, err := h.latestTransactions(branch)
	for _, t := range made {
		if h.units[t.Id] == nil {
			h.units[t.Id] = u
		}
	}
	return err
}

// readShop returns the rows of a branch in the terms of the model. The row "audit" has a plus for each audit row of a note.
func (h *shopHistory) readShop(branch string) (shop, error) {
	r, name, err := h.present(branch)
	if err != nil {
		return nil, err
	}
	contract, _, err := r.Ledger().Contract(name, "d")
	if err != nil {
		return nil, err
	}

	s := shop{}
	for _, table := range contract.Tables {
		var columns []string
		for _, c := range table.Columns {
			columns = append(columns, c.Name)
			s.noteMigration(c.Name, c.Type)
		}
		rows, err := h.query(branch, "SELECT "+strings.Join(columns, ", ")+" FROM d."+table.Name)
		if err != nil {
			return nil, err
		}
		for _, values := range rows {
			if table.Name == "audit" {
				s[field{"audit", values[1]}] += "+"
			} else if err := s.addRow(columns, values); err != nil {
				return nil, err
			}
		}
	}
	s.findParents()
	return s, nil
}

func (s shop) noteMigration(column, columnType string) {
	if column == "fee" && columnType == "INTEGER" {
		column = string(convertFee)
	}
	if shopMigrations[editKind(column)] != "" {
		s[field{schemaTag, column}] = "yes"
	}
}

func (s shop) addRow(columns, values []string) error {
	row := tag(values[slices.Index(columns, "tag")])
	if row == "" || s.has(row) {
		return failf(doubledRow, "the row %q has no identity of its own", values)
	}

	for i, column := range columns {
		value := values[i]
		if column == "fee" && s.hasRun(convertFee) {
			value = strconv.FormatFloat(float64(number(value))/100, 'f', -1, 64)
		}
		s[field{row, firstNameOf(column)}] = value
	}
	return nil
}

func firstNameOf(column string) string {
	if column == "town" {
		return "city"
	}
	return column
}

// findParents replaces each foreign key by the tag of its parent.
func (s shop) findParents() {
	for _, parent := range s.rowsOf("customer") {
		for _, child := range s.childrenOf(tag(s.keyOf(parent)[0])) {
			s[field{child, "customer"}] = string(parent)
		}
	}
}

// editedColumns are the columns that people write.
var editedColumns = []string{"id", "customer", "mail", "city", "credit", "fee", "latest", "note", "qty"}

func (s shop) String() string {
	var all strings.Builder
	for _, row := range s.rows() {
		fmt.Fprintf(&all, "  %s:", row)
		for _, column := range editedColumns {
			if value := s[field{row, column}]; value != "" {
				fmt.Fprintf(&all, " %s=%s", column, value)
			}
		}
		all.WriteString("\n")
	}
	return all.String()
}

// latestTransactions returns those of the newest block, or all that wait in a clone.
func (h *shopHistory) latestTransactions(branch string) ([]ledger.Body, error) {
	if h.isClone(branch) {
		return h.waitingTransactions(branch)
	}
	parent, err := h.head(branch + "~1")
	if err != nil {
		return nil, err
	}
	head, err := h.head(branch)
	if err != nil {
		return nil, err
	}
	return h.transactions(parent, head)
}
