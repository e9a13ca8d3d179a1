package importer

import "slices"

// dumpType is a type that a dump defines: a domain or an enum.
type dumpType struct {
	base   tokens // a type of PostgreSQL itself, and the rules that follow it; never empty
	labels []string
}

// resolve replaces the name of a domain or an enum at the beginning of ts, which is not empty.
func (s *dumpSource) resolve(ts tokens) dumpType {
	rest := ts
	if t, ok := s.types[rest.name()]; ok && len(rest) < len(ts)-1 { // pg_dump writes the schema before such a name
		return dumpType{slices.Concat(t.base, rest), t.labels}
	}
	return dumpType{base: ts}
}

// domain reads a CREATE DOMAIN. Its columns get its type and its NOT NULL.
func (s *dumpSource) domain(ts tokens) {
	name := ts.name()
	if !ts.take("AS") || len(ts) == 0 || len(s.types) >= maxSchemaRows {
		s.fail(notPlain, "the domain %s has no type, or the dump has too many types", short(name))
		return
	}
	t := s.resolve(ts)
	if i := slices.IndexFunc(t.base, func(t token) bool { return t.is("CHECK") }); i > 0 {
		t.base = t.base[:i]
		s.omit("CHECK", name)
	}
	if len(t.base) > maxDumpColumns {
		s.fail(notPlain, "the definition of the domain %s is too long", short(name))
	}
	s.types[name] = t
}

// attach makes a table a partition of another. A dump of single tables may lack one of them.
func (s *dumpSource) attach(partition, parent *dumpTable) {
	if partition == nil || parent == nil || parent.root() == partition.root() {
		return
	}
	if partition.parent = parent; partition.columns == nil {
		partition.columns = parent.columns
	}
}

// root returns the table that gets the rows of a partition, or t itself.
func (t *dumpTable) root() *dumpTable {
	for t.parent != nil {
		t = t.parent
	}
	return t
}
