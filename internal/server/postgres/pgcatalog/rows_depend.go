package pgcatalog

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// address is one end of a row of pg_depend.
type address struct {
	class  string
	oid    int64
	column int
}

// at returns the address of a column, or for "" that of the relation.
func (r *relation) at(column string) address { return address{"pg_class", r.oid, r.number(column)} }

func (s *namespace) address() address { return address{"pg_namespace", s.oid, 0} }

func typeAddress(t *pgvalue.Type) address { return address{"pg_type", int64(t.OID), 0} }

// The kinds of dependencies.
const (
	normal    = "n"
	automatic = "a"
	internal  = "i"
)

// dependencies writes pg_depend. By it pg_dump orders its statements, and clients find the sequence of a column.
type dependencies struct {
	*model
	emit
}

func (d dependencies) link(from address, kind string, to address) {
	d.emit(row{"classid": system()[from.class].oid, "objid": from.oid, "objsubid": from.column,
		"refclassid": system()[to.class].oid, "refobjid": to.oid, "refobjsubid": to.column, "deptype": kind})
}

// linkNames adds a dependency on each object that a query names.
func (d dependencies) linkNames(from address, s *namespace, query string) {
	for _, to := range d.named(s, query) {
		d.link(from, normal, to)
	}
}

func (m *model) pgDepend(add emit) {
	d := dependencies{m, add}
	for _, e := range m.enums() {
		d.link(typeAddress(e), normal, m.space(e.Schema).address())
		d.link(typeAddress(e.Array), internal, typeAddress(e))
	}
	for _, p := range m.procedures {
		d.link(address{"pg_proc", p.oid, 0}, normal, p.space.address())
	}
	for _, r := range slices.DeleteFunc(m.ofKind("r", "v"), (*relation).isSystem) {
		d.ofTable(r)
	}
	for _, r := range m.ofKind("S") {
		if d.link(r.at(""), normal, r.space.address()); r.of != nil {
			d.link(r.at(""), choose(r.sequence.Identity, internal, automatic), r.of.at(r.sequence.Column))
		}
	}
	implied := map[*relation]bool{}
	for _, c := range m.constraints {
		if d.ofConstraint(c); c.parent == nil {
			implied[c.index] = true
		}
	}
	for _, r := range slices.DeleteFunc(m.ofKind("i"), func(r *relation) bool { return implied[r] }) {
		for _, column := range r.keyColumns() {
			d.link(r.at(""), automatic, r.of.at(column))
		}
	}
}

func (d dependencies) ofTable(r *relation) {
	d.link(r.at(""), normal, r.space.address())
	d.link(address{"pg_type", r.rowType, 0}, internal, r.at(""))
	if rule := (address{"pg_rewrite", r.rule(), 0}); r.kind == "v" {
		d.link(rule, internal, r.at(""))
		d.linkNames(rule, r.space, r.table.Query)
	}
	for _, c := range r.columns {
		if c.Type.Schema != "" {
			d.link(r.at(c.Name), normal, typeAddress(c.Type.Type))
		}
		if preset := (address{"pg_attrdef", r.defaults[c.Name], 0}); preset.oid != 0 {
			d.link(preset, choose(c.Generated, internal, automatic), r.at(c.Name))
			d.linkNames(preset, r.space, selectWord+r.table.Defaults[c.Name])
		}
	}
}

func (d dependencies) ofConstraint(c *constraint) {
	self := address{"pg_constraint", c.oid, 0}
	for _, column := range c.Columns {
		d.link(self, automatic, c.of.at(column))
	}
	for _, column := range c.ParentColumns {
		d.link(self, normal, c.parent.at(column))
	}
	if c.index != nil && c.parent != nil {
		d.link(self, normal, c.index.at(""))
	} else if c.index != nil {
		d.link(c.index.at(""), internal, self)
	}
}
