package gitbridge

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// view is the state after a block, as rows and as files.
type view struct {
	block branch.Block
	rows  *prolly.Map // of all contracts; rows of aergo_seen are left out
	files *folder
	names map[objectstore.Account]string // in the directory of the block
}

// Commit gives the commit of a block. It makes the commits of all blocks below it that have none yet.
func (g *Projection) Commit(ctx context.Context, block objectstore.Hash) (ID, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	todo := []objectstore.Hash{block}
	for len(todo) > 0 {
		id := todo[len(todo)-1]
		if commit, _, err := g.objects.commit(id); err != nil {
			return ID{}, err
		} else if !commit.IsZero() {
			todo = todo[:len(todo)-1]
			continue
		}
		if err := ctx.Err(); err != nil {
			return ID{}, err
		}
		b, err := g.ledger.History().Read(id)
		if err != nil {
			return ID{}, err
		}
		var commits []ID
		for _, parent := range slices.Backward(b.Parents) { // the first parent last, so that its view is still current
			commit, _, err := g.objects.commit(parent)
			if err != nil {
				return ID{}, err
			}
			if commit.IsZero() {
				todo = append(todo, parent)
				break
			}
			commits = append(commits, commit)
		}
		if len(commits) < len(b.Parents) {
			continue
		}
		slices.Reverse(commits)
		if err := g.project(ctx, b, commits); err != nil {
			g.at = nil
			return ID{}, fmt.Errorf("showing block %s as a commit: %w", b.ID.Short(), err)
		}
	}
	commit, _, err := g.objects.commit(block)
	return commit, err
}

// project makes the commit of a block. The commits of its parents must exist.
func (g *Projection) project(ctx context.Context, b branch.Block, parents []ID) error {
	g.parts = g.parts[:0]
	v, err := g.parentView(b, parents)
	if err != nil {
		return err
	}
	groups, err := g.ledger.Changes(b)
	if err != nil {
		return err
	}
	memory := membudget.HoldFor(ctx)
	defer memory.Release()
	if err := memory.Resize(sizeOf(groups) * membudget.PerVerifiedByte); err != nil {
		return err
	}

	if err := g.tables(v, groups); err != nil {
		return err
	}
	calls, err := g.calls(v, b)
	if err != nil {
		return err
	}
	if err := g.proof(v, b, calls); err != nil {
		return err
	}
	tree, err := g.write(v.files)
	if err != nil {
		return err
	}
	var text strings.Builder
	fmt.Fprintf(&text, "tree %s\n", tree)
	for _, p := range parents {
		fmt.Fprintf(&text, "parent %s\n", p)
	}
	author := b.Producer
	for i, c := range calls {
		if i == 0 {
			author = c.account
		} else if c.account != author {
			author = b.Producer
			break
		}
	}
	for _, who := range []struct {
		role    string
		account objectstore.Account
	}{{"author", author}, {"committer", b.Producer}} {
		fmt.Fprintf(&text, "%s %s <%s> %d +0000\n", who.role, g.nameOf(v, who.account), who.account, b.Time/1000)
	}
	signed, err := g.signedMessage(b)
	if err != nil {
		return err
	}
	text.WriteString("\n" + signed + g.message(v, b, calls))
	commit, err := g.put(kindCommit, []byte(text.String()), ID{})
	if err != nil {
		return err
	}
	v.block, g.at = b, v
	return g.objects.setCommit(b.ID, commit, g.parts)
}

// sizeOf returns the bytes of the changed rows of a block.
func sizeOf(groups map[int][]sqlcontract.RowChange) (bytes int) {
	for _, rows := range groups {
		for _, row := range rows {
			bytes += rowset.Change(row).Size()
		}
	}
	return bytes
}

// parentView gives the view of a block's first parent.
func (g *Projection) parentView(b branch.Block, parents []ID) (*view, error) {
	if len(parents) == 0 {
		return &view{rows: prolly.Load(g.ledger.Nodes(), prolly.EmptyRoot()), files: &folder{read: true}}, nil
	}
	if g.at != nil && g.at.block.ID == b.Parents[0] {
		return g.at, nil
	}
	parent, err := g.ledger.History().Read(b.Parents[0])
	if err != nil {
		return nil, err
	}
	tree, err := g.treeOf(parents[0])
	return &view{block: parent, rows: prolly.Load(g.ledger.Nodes(), parent.State), files: &folder{id: tree}}, err
}

func (g *Projection) treeOf(commit ID) (ID, error) {
	_, text, err := g.objects.content(commit)
	if err != nil {
		return ID{}, err
	}
	line, _, _ := strings.Cut(string(text), "\n")
	return parseID(strings.TrimPrefix(line, "tree "))
}

// tables brings the rows and their files to the state after a block.
func (g *Projection) tables(v *view, groups map[int][]sqlcontract.RowChange) error {
	last := map[string][]byte{}
	for _, position := range slices.Sorted(maps.Keys(groups)) {
		for _, c := range groups[position] {
			last[string(c.Key)] = c.New
		}
	}
	var edits []prolly.Edit
	type place struct{ contract, table string }
	changed := map[place][][]byte{}
	for _, key := range slices.Sorted(maps.Keys(last)) {
		edit := prolly.Edit{Key: []byte(key)}
		if value := last[key]; len(value) > 0 {
			edit.Value = value
		}
		edits = append(edits, edit)
		values, err := wire.DecodeKey(edit.Key)
		if err != nil {
			return err
		}
		at := place{values[0].(string), values[1].(string)}
		changed[at] = append(changed[at], edit.Key)
	}
	var err error
	if v.rows, err = v.rows.Apply(edits); err != nil {
		return err
	}
	deployed, err := ledger.DeploysIn(groups)
	if err != nil {
		return err
	}
	again := map[string]bool{}
	for _, d := range deployed {
		if again[d.Contract] {
			continue
		}
		again[d.Contract] = true
		if err := g.deployed(v, d.Contract); err != nil {
			return err
		}
	}
	for at, keys := range changed {
		if again[at.contract] || sqlcontract.IsSystem(at.contract) {
			continue
		}
		if err := g.changed(v, at.contract, at.table, keys); err != nil {
			return err
		}
	}
	return nil
}

// deployed writes the folder of a contract anew: its tables may have other columns.
func (g *Projection) deployed(v *view, name string) error {
	c, err := g.ledger.Engine().ContractIn(v.rows.Get, name)
	if err != nil {
		return err
	}
	in, err := g.folder(v.files, portable(name))
	if err != nil {
		return err
	}
	if err := g.load(in); err != nil {
		return err
	}
	for _, n := range slices.Clone(in.entries) {
		table := strings.TrimSuffix(n.name, ".csv")
		if t := c.Table(table); (t == nil || t.Name != table) && n.name != name+".sql" && !isProof(n.name) {
			if err := g.remove(in, n.order()); err != nil {
				return err
			}
		}
	}
	if err := g.file(in, portable(name)+".sql", []byte(c.Source)); err != nil {
		return err
	}
	for _, t := range c.Tables {
		if err := g.changed(v, name, t.StoredAs(), nil); err != nil {
			return err
		}
	}
	return nil
}

func (g *Projection) changed(v *view, contract, storedAs string, keys [][]byte) error {
	c, err := g.ledger.Engine().ContractIn(v.rows.Get, contract)
	if err != nil {
		return err
	}
	t, err := tableIn(v.rows, contract, c.TableStoredAs(storedAs))
	if err != nil {
		return err
	}
	in, err := g.folder(v.files, portable(contract))
	if err != nil {
		return err
	}
	return g.tableFiles(in, t, keys)
}

// call is a transaction of a block with its result.
type call struct {
	account objectstore.Account
	id      objectstore.Hash
	short   string // one line, with long values shortened
	long    string // with whole values
	message string // of the signer
	receipt sqlcontract.Receipt
}

// maxInMessage is how many calls a commit's message lists. maxInLine is the longest value there, in characters.
const (
	maxInMessage = 50
	maxInLine    = 60
)

func (g *Projection) calls(v *view, b branch.Block) ([]call, error) {
	txs, err := g.ledger.History().Leaves(b, objectstore.KindTransactionList)
	if err != nil {
		return nil, err
	}
	receipts, err := g.ledger.History().Leaves(b, objectstore.KindReceiptList)
	if err != nil {
		return nil, err
	}
	if v.names == nil || v.block.Directory != b.Directory {
		v.names = map[objectstore.Account]string{}
	}
	list := make([]call, len(txs))
	for i := range txs {
		body, err := ledger.DecodeBody(txs[i])
		if err != nil {
			return nil, err
		}
		r, err := sqlcontract.DecodeReceipt(receipts[i])
		if err != nil {
			return nil, err
		}
		var action *sqlcontract.Action
		if h := body.Header; h.Kind == sqlcontract.KindCall {
			c, err := g.ledger.Engine().ContractIn(v.rows.Get, h.Contract)
			if err != nil && fault.Of(err) == nil {
				return nil, err
			}
			if err == nil {
				action = c.Action(h.Action)
			}
		}
		list[i] = call{account: body.Header.Account, short: callText(body, action, maxInLine), long: callText(body, action, 0), receipt: r, id: body.Id, message: body.Header.Message()}
	}
	part, err := g.ledger.PartOf(b.Ledger)
	if err != nil {
		return nil, err
	}
	var state dd.State
	read := false
	signers := slicesx.Map(list, func(c call) objectstore.Account { return c.account })
	for _, a := range append([]objectstore.Account{b.Producer}, signers...) {
		if _, known := v.names[a]; known {
			continue
		}
		if !read {
			if state, err = part.Directory.At(b.Directory); err != nil {
				return nil, err
			}
			read = true
		}
		if v.names[a], _, err = state.NameOf(a); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// nameOf gives the name of an account at the block, or the account.
func (g *Projection) nameOf(v *view, a objectstore.Account) string {
	return cmp.Or(v.names[a], string(a))
}

// isProof tells whether a file belongs to the proof. A contract may be called ledger, too, and its files have other names.
func isProof(name string) bool {
	return strings.HasSuffix(name, ".cbor") || strings.HasSuffix(name, ".d") || name == transactionsText
}

const transactionsText = "transactions.txt"

// proof writes the signed block and the objects that are needed to verify it.
func (g *Projection) proof(v *view, b branch.Block, calls []call) error {
	in, err := g.folder(v.files, "ledger")
	if err != nil {
		return err
	}
	store := g.ledger.Store()
	files := map[string][]byte{}
	read := func(name string, id objectstore.Hash, there bool) {
		var data []byte
		if there && err == nil {
			_, data, err = store.Get(id)
		}
		files[name+".cbor"] = data
	}
	read("header", b.ID, true)
	read("merge", b.MergeRecord, !b.MergeRecord.IsZero())
	read("transactions", b.Transactions.Root, b.Transactions.Count > 0)
	read("receipts", b.Receipts.Root, b.Receipts.Count > 0)
	read("changes", b.Changes.Root, b.Changes.Count > 0)
	if err != nil {
		return err
	}
	if files["seal.cbor"], err = store.Seal(b.ID); err != nil {
		return err
	}
	if v.block.Branch != b.Branch {
		if _, files["branch.cbor"], err = store.Get(b.Branch); err != nil {
			return err
		}
	}
	if v.block.Ledger != b.Ledger {
		if _, files["genesis.cbor"], err = store.Get(b.Ledger); err != nil {
			return err
		}
		id := b.Ledger.String()
		if err := errors.Join(g.file(v.files, "README.md", fmt.Appendf(nil, readme, id, Version)), g.file(v.files, ".gitattributes", []byte(attributes))); err != nil {
			return err
		}
	}
	var text bytes.Buffer
	for _, c := range calls {
		fmt.Fprintf(&text, "%s %s: %s -> %s\n", c.id, g.nameOf(v, c.account), c.long, resultText(c.receipt, 0))
	}
	files[transactionsText] = text.Bytes()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if len(files[name]) == 0 {
			err = g.remove(in, name)
		} else {
			err = g.file(in, name, files[name])
		}
		if err != nil {
			return err
		}
	}
	if err := errors.Join(g.remove(in, "beside.d/"), g.writeMergeParts(in, b, b.ID), g.remove(in, "erased.d/"), g.erased(in, b)); err != nil {
		return err
	}
	if v.block.Directory == b.Directory {
		return nil
	}
	return g.directory(in, v, b)
}

// writeMergeParts writes the parts of blocks that a merge record names and that are no ancestors of the commit's block, such as the
// source of a cherry-pick.
func (g *Projection) writeMergeParts(in *folder, b branch.Block, of objectstore.Hash) error {
	store, history := g.ledger.Store(), g.ledger.History()
	return sync.Beside(store, history, b, nil, func(id objectstore.Hash, part sync.Part) error {
		source, err := history.Read(id)
		if errors.Is(err, objectstore.ErrNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		if comes, err := history.IsAncestor(id, of); err != nil || comes {
			return err
		}
		objects := map[string]objectstore.Hash{"header": id, "branch": source.Branch, "merge": source.MergeRecord}
		if part == sync.CallsOnly {
			if err := g.writeMergeParts(in, source, of); err != nil {
				return err
			}
			if source.Transactions.Count > 0 {
				objects["transactions"] = source.Transactions.Root
			}
		}
		all, err := g.folder(in, "beside.d")
		if err != nil {
			return err
		}
		files, err := g.folder(all, id.String())
		if err != nil {
			return err
		}
		seal, err := store.Seal(id)
		if err == nil {
			err = g.file(files, "seal.cbor", seal)
		}
		for _, name := range slices.Sorted(maps.Keys(objects)) {
			if err != nil || objects[name].IsZero() {
				continue
			}
			var data []byte
			if _, data, err = store.Get(objects[name]); err == nil {
				err = g.file(files, name+".cbor", data)
			}
		}
		return err
	})
}

// blocksPerFolder is how many blocks of the directory are in one folder.
const blocksPerFolder = 100

// directory writes the blocks of the directory that are new since the first parent.
func (g *Projection) directory(in *folder, v *view, b branch.Block) error {
	if v.block.Ledger != b.Ledger {
		if err := g.remove(in, "directory.d/"); err != nil {
			return err
		}
	}
	part, err := g.ledger.PartOf(b.Ledger)
	if err != nil {
		return err
	}
	all, err := g.folder(in, "directory.d")
	if err != nil {
		return err
	}
	return g.chain(all, part.Directory, b.Directory, v.block.Directory)
}

// chain writes the blocks of a directory, starting at from and going back to until, which is excluded.
func (g *Projection) chain(all *folder, of *dd.Directory, from, until objectstore.Hash) error {
	for id := from; !id.IsZero() && id != until; {
		block, err := of.Block(id)
		if err != nil {
			return err
		}
		sealed, err := of.Sealed(id)
		if err != nil {
			return err
		}
		data, err := wire.Marshal(sealed)
		if err != nil {
			return err
		}
		some, err := g.folder(all, fmt.Sprintf("%04d", block.Number/blocksPerFolder))
		if err != nil {
			return err
		}
		if err := g.file(some, fmt.Sprintf("%06d.cbor", block.Number), data); err != nil {
			return err
		}
		id = block.Parent
	}
	return nil
}

// erased writes the later directory blocks that erased values of block b. Without them, the values would look withheld.
func (g *Projection) erased(in *folder, b branch.Block) error {
	part, err := g.ledger.PartOf(b.Ledger)
	if err != nil {
		return err
	}
	state, err := part.Directory.Head()
	if err != nil {
		return err
	}
	newest := uint64(0)
	if len(b.Parents) == 0 { // likewise, imported blocks would look forged without the directory blocks that list them
		if newest, err = state.MigrationEnd(); err != nil {
			return err
		}
	}
	for _, kind := range []objectstore.Kind{objectstore.KindTransactionList, objectstore.KindReceiptList, objectstore.KindChangeList} {
		leaves, err := g.ledger.History().Leaves(b, kind)
		if err != nil {
			return err
		}
		for _, leaf := range leaves {
			missing, err := sqlcontract.Missing(kind, leaf)
			if err != nil {
				return err
			}
			for _, id := range missing {
				at, err := state.ErasedBy(id)
				if err != nil {
					return err
				}
				newest = max(newest, at)
			}
		}
	}
	own, err := part.Directory.Block(b.Directory)
	if err != nil || newest <= own.Number {
		return err
	}
	by := state.Block()
	for by.Number > newest {
		if by, err = part.Directory.Block(by.Parent); err != nil {
			return err
		}
	}
	all, err := g.folder(in, "erased.d")
	if err != nil {
		return err
	}
	return g.chain(all, part.Directory, by.ID, own.ID)
}
