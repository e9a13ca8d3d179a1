package sqlitepage

// A Page is a b-tree page that has entries: rows of a table, or entries of an index.
type Page struct {
	Number  uint32
	Digest  Digest
	Entries int
	Size    int // in pages, with its overflow pages

	FirstRowid, LastRowid int64 // in a table b-tree
}

// A Tree has the pages with the entries of one b-tree.
type Tree struct {
	Leaves   []Page // in the order of their keys
	Interior []Page // only in an index b-tree, which a table WITHOUT ROWID also is
}

// maxDepth is the depth from which SQLite calls a b-tree corrupt.
const maxDepth = 20

// Tree reads the b-tree with a root page.
func (r *Reader) Tree(root uint32) (Tree, error) {
	w := walk{Reader: r, lastRead: r.Reads + r.pageCount}
	err := w.visit(root, 0)
	return w.tree, err
}

// A walk visits the pages of a b-tree in the order of their keys.
type walk struct {
	*Reader
	tree     Tree
	lastRead int // more reads than this mean that a page appears twice

	rowid    int64 // the highest key so far, in a table b-tree
	hasRowid bool
}

func (w *walk) visit(number uint32, depth int) error {
	if depth == maxDepth || w.Reads >= w.lastRead {
		return ErrDamaged
	}
	n, err := w.node(number)
	if err != nil {
		return err
	}

	var children []cell
	if !n.isLeaf {
		if children, err = n.children(); err != nil {
			return err
		}
	}
	if hasEntries := n.cells > 0 && (n.isLeaf || !n.isTable); hasEntries {
		if err := w.add(number, &n); err != nil {
			return err
		}
	}

	for i, c := range children {
		if err := w.visit(c.child, depth+1); err != nil {
			return err
		}
		if !n.isTable || i == len(children)-1 {
			continue
		}
		if c.rowid < w.rowid {
			return ErrDamaged
		}
		w.rowid = c.rowid
	}
	return nil
}

// children returns the cells of an interior page, and one more for its last child.
func (n *node) children() ([]cell, error) {
	list := make([]cell, n.cells+1)
	for i := range n.cells {
		if err := n.readCell(i, &list[i]); err != nil {
			return nil, err
		}
	}
	list[n.cells].child = n.lastChild()
	return list, nil
}

// add adds a page to the tree. Afterwards the data of the node is no longer valid.
func (w *walk) add(number uint32, n *node) (err error) {
	page := Page{Number: number, Digest: w.macOf(n.data), Entries: n.cells}
	var overflows []overflow
	var c cell
	for i := range n.cells {
		if err := n.readCell(i, &c); err != nil {
			return err
		}
		if c.overflow.size > 0 {
			overflows = append(overflows, c.overflow)
		}
		if n.isTable && w.hasRowid && c.rowid <= w.rowid {
			return ErrDamaged
		}
		if i == 0 {
			page.FirstRowid = c.rowid
		}
		page.LastRowid, w.rowid, w.hasRowid = c.rowid, c.rowid, true
	}

	before := w.Reads
	if len(overflows) > 0 {
		if page.Digest, err = w.withOverflows(page.Digest, overflows); err != nil {
			return err
		}
	}
	page.Size = 1 + w.Reads - before

	if n.isLeaf {
		w.tree.Leaves = append(w.tree.Leaves, page)
	} else {
		w.tree.Interior = append(w.tree.Interior, page)
	}
	return nil
}
