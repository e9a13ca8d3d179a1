package wasm

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
)

// Sections, by their ids.
const (
	sectionCustom = iota
	sectionType
	sectionImport
	sectionFunction
	sectionTable
	sectionMemory
	sectionGlobal
	sectionExport
	sectionStart
	sectionElement
	sectionCode
	sectionData
	sectionDataCount
)

// sectionOrder is the order in which a module has its sections.
var sectionOrder = []byte{sectionType, sectionImport, sectionFunction, sectionTable, sectionMemory, sectionGlobal, sectionExport,
	sectionStart, sectionElement, sectionDataCount, sectionCode, sectionData}

// The names that the rewriting adds.
const (
	ours        = "meter:"
	exportStart = ours + "start" // the start function, which must not run before it has a budget
	exportGas   = ours + "gas"   // the steps that are left of the slice
	exportDepth = ours + "depth" // the depth that is left for the function that is called next

	// The module calls this import when its slice or its depth is used up. It is function 0, so all others move up by one.
	importPause = "pause"
)

// exportGlobal is the name under which the rewritten module exports one of its mutable globals.
func exportGlobal(index int) string { return ours + strconv.Itoa(index) }

// imported is a function that a module imports.
type imported struct {
	module, name string
	signature
}

// rewritten is a module that meters itself, and what is known about it.
type rewritten struct {
	code       []byte
	imports    []imported
	exports    map[string]signature // of functions
	mutable    []int                // the module's own globals that can change
	maxPages   int64                // of its memory, as it says itself; -1 if it does not
	hasStart   bool
	startPrice uint64 // steps for its first memory
	work       int64  // of compiling
}

// rewriter has what the sections so far have declared.
type rewriter struct {
	rewritten
	options   Options
	types     []signature
	functions []signature // the imported ones first
	globals   int
	table     int // entries, or -1 without a table
	memory    int // bytes at the start, or -1 without a memory
	segments  int // what the section of the data count says, or -1
}

// rewrite checks a module against the limits, and adds the metering. It leaves the checking of types to wazero: the rewritten
// module is valid only if the original is.
func rewrite(code []byte, o Options) (_ *rewritten, err error) {
	defer func() {
		if r := recover(); r != nil {
			v, ok := r.(*Verdict)
			if !ok {
				panic(r)
			}
			err = v
		}
	}()
	if len(code) > MaxModule && !o.Trusted {
		refuse("it has %d bytes; the most is %d", len(code), MaxModule)
	}
	sections := split(code)
	m := &rewriter{options: o, table: -1, memory: -1, segments: -1}
	m.exports = map[string]signature{}
	out := append(make(writer, 0, 2*len(code)), magic...)
	for _, id := range sectionOrder {
		r := &reader{sections[id]}
		if r.rest == nil {
			if id == sectionStart || id == sectionDataCount {
				continue
			}
			r.rest = []byte{0} // no entries
		}
		var w writer
		switch whole := r.rest; id {
		case sectionType:
			m.readTypes(r, &w)
		case sectionImport:
			m.readImports(r, &w)
		case sectionFunction:
			for range r.count(maxFunctions, "functions") {
				m.functions = append(m.functions, m.types[r.index(len(m.types), "type")])
			}
			w = whole
		case sectionTable:
			if r.count(1, "tables") == 1 {
				if r.byte() != 0x70 {
					refuse("it has a table of something else than functions")
				}
				m.table, _ = r.limits(maxTable, "entries in its table")
			}
			w = whole
		case sectionMemory:
			m.readMemory(r, &w)
		case sectionGlobal:
			m.readGlobals(r, &w)
		case sectionExport:
			m.readExports(r, &w, sections[sectionStart])
		case sectionStart:
			r.unsigned() // readExports has made an export of it
		case sectionElement:
			m.readElements(r, &w)
		case sectionDataCount:
			m.segments = r.count(maxSegments, "data segments")
		case sectionCode:
			m.readCode(r, &w)
		case sectionData:
			m.readData(r)
			w = whole
		}
		if len(r.rest) > 0 {
			refuse("its section %d is longer than its entries", id)
		}
		if w != nil {
			out.bytes(id)
			out.sized(w)
		}
	}
	m.code = out
	return &m.rewritten, nil
}

// split returns the sections of a module by their ids. It leaves custom sections out.
func split(code []byte) (sections [sectionDataCount + 1][]byte) {
	rest, ok := bytes.CutPrefix(code, []byte(magic))
	if !ok {
		refuse("it is not a WebAssembly module in the binary format")
	}
	for r, last := (&reader{rest}), -1; len(r.rest) > 0; {
		id, content := r.byte(), r.sized()
		if id == sectionCustom {
			(&reader{content}).name()
			continue
		}
		place := slices.Index(sectionOrder, id)
		if place <= last {
			refuse("its section %d is not allowed, or out of order", id)
		}
		sections[id], last = content, place
	}
	return sections
}

func (m *rewriter) readTypes(r *reader, w *writer) {
	values := func(most int, what string) string {
		types := make([]byte, r.count(most, what))
		for i := range types {
			types[i] = r.valueType()
		}
		return string(types)
	}
	n := r.count(maxTypes, "types")
	from := r.rest
	for range n {
		if r.byte() != 0x60 {
			refuse("it has a type that is not a function")
		}
		t := signature{values(maxParams, "parameters in a function"), values(maxResults, "results in a function")}
		m.types = append(m.types, t)
		m.work += int64(8 + len(t.params) + len(t.results))
	}
	w.unsigned(n + 1)
	w.bytes(r.since(from)...)
	w.bytes(0x60, 1, typeI64, 0) // of importPause
}

func (m *rewriter) readImports(r *reader, w *writer) {
	n := r.count(maxImports, "imports")
	from := r.rest
	for range n {
		module, name := r.name(), r.name()
		if r.byte() != 0 {
			refuse("it imports %q from %q, which is not a function; a module must have its own memory, table and globals", name, module)
		}
		t := m.types[r.index(len(m.types), "type")]
		m.imports, m.functions = append(m.imports, imported{module, name, t}), append(m.functions, t)
	}
	w.unsigned(n + 1)
	w.sized([]byte(ours))
	w.sized([]byte(importPause))
	w.op(0, len(m.types))
	w.bytes(r.since(from)...)
}

// readMemory removes the module's own maximum. The host keeps it instead, see Call.resize.
func (m *rewriter) readMemory(r *reader, w *writer) {
	if r.count(1, "memories") == 0 {
		return
	}
	var pages int
	if pages, m.maxPages = r.limits(m.options.memory()/Page, "pages of memory"); m.maxPages > 1<<32/Page {
		refuse("its memory may grow beyond 4 GiB")
	}
	if m.memory = pages * Page; !m.options.Trusted {
		m.startPrice = uint64(pages) * stepsGrow
	}
	w.bytes(1, 0)
	w.unsigned(pages)
}

// The rewriting adds two globals after those of the module.
func (m *rewriter) gas() int   { return m.globals }
func (m *rewriter) depth() int { return m.globals + 1 }

func (m *rewriter) readGlobals(r *reader, w *writer) {
	m.globals = r.count(maxGlobals, "globals")
	from := r.rest
	for i := range m.globals {
		r.valueType()
		if r.byte() != 0 {
			m.mutable = append(m.mutable, i)
		}
		r.constant()
	}
	w.unsigned(m.globals + 2)
	w.bytes(r.since(from)...)
	w.bytes(typeI64, 1, opI64Const, 0, opEnd, typeI64, 1, opI64Const, 0, opEnd)
}

func (m *rewriter) readExports(r *reader, w *writer, start []byte) {
	const function, table, memory, global = 0, 1, 2, 3
	var entries writer
	n := 0
	export := func(name string, kind byte, index int) {
		entries.sized([]byte(name))
		entries.op(kind, index)
		n++
	}
	for range r.count(maxExports, "exports") {
		name := r.name()
		if strings.HasPrefix(name, ours) {
			refuse("it exports %q; names that begin with %q are reserved", name, ours)
		}
		switch kind := r.byte(); kind {
		case function:
			i := r.index(len(m.functions), "function")
			if i >= len(m.imports) { // an import that is exported again is no function of the module
				m.exports[name] = m.functions[i]
			}
			export(name, kind, i+1)
		case table, memory:
			export(name, kind, r.index(1, "table or memory"))
		case global:
			export(name, kind, r.index(m.globals, "global"))
		default:
			refuse("it exports %q, which is of an unknown kind", name)
		}
	}
	if m.hasStart = start != nil; m.hasStart {
		i := (&reader{start}).index(len(m.functions), "function")
		if i < len(m.imports) || m.functions[i] != (signature{}) {
			refuse("its start function is imported, or has parameters or results")
		}
		export(exportStart, function, i+1)
	}
	for _, i := range m.mutable {
		export(exportGlobal(i), global, i)
	}
	export(exportGas, global, m.gas())
	export(exportDepth, global, m.depth())
	w.unsigned(n)
	w.bytes(entries...)
}

func (m *rewriter) readElements(r *reader, w *writer) {
	n, room := r.count(maxSegments, "element segments"), maxTable
	w.unsigned(n)
	for range n {
		from := r.rest
		kind := r.unsigned()
		if kind != 0 && (kind != 2 || r.unsigned() != 0) {
			refuse("it has an element segment that is not a list of functions for its table")
		}
		offset := int64(uint32(r.constant()))
		if kind == 2 {
			r.byte()
		}
		entries := r.count(room, "further entries for its table")
		if room -= entries; offset+int64(entries) > int64(m.table) {
			refuse("it has an element segment outside its table")
		}
		w.bytes(r.since(from)...)
		for range entries {
			w.unsigned(r.index(len(m.functions), "function") + 1)
		}
	}
	m.work += int64(n + maxTable - room)
}

func (m *rewriter) readData(r *reader) {
	n, room := r.count(maxSegments, "data segments"), m.memory
	if m.segments >= 0 && m.segments != n {
		refuse("it announces %d data segments, and has %d", m.segments, n)
	}
	for range n {
		if kind := r.unsigned(); kind != 0 && (kind != 2 || r.unsigned() != 0) {
			refuse("it has a passive data segment; threads are not allowed")
		}
		if offset := int64(uint32(r.constant())); offset+int64(len(r.sized())) > int64(room) {
			refuse("it has a data segment outside its memory")
		}
	}
	m.work += int64(n)
}

func (m *rewriter) readCode(r *reader, w *writer) {
	own := m.functions[len(m.imports):]
	if n := r.count(maxFunctions, "functions"); n != len(own) {
		refuse("it declares %d functions, and has the code of %d", len(own), n)
	}
	*w = make(writer, 0, 2*len(r.rest))
	w.unsigned(len(own))
	f := &function{rewriter: m}
	for i, t := range own {
		w.sized(f.rewrite(&reader{r.sized()}, t))
		work := f.work()
		if m.work += work; m.options.Trusted {
			continue
		}
		if work > maxFunctionWork {
			refuse("its function %d is too large to compile; split it", len(m.imports)+i)
		}
		if m.work > maxWork {
			refuse("it is too large to compile")
		}
	}
}
