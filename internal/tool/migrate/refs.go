package migrate

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/objectstore"
)

// checkRefs refuses an old folder with an unsettled equivocation, and notes its waiting requests and its warnings.
func (m *migration) checkRefs() error {
	return m.old.scan(spaceRef, func(name string, data []byte) error {
		switch kind, rest, _ := strings.Cut(name, "/"); kind {
		case "HEAD", "branch", "head", "stood", "dd", "statement", "stated", "merge":
		case "proposal", "partial":
			m.note("Request %.7s waits for signatures in the old ledger. Make it again in the new one.", rest)
		case "approval":
			m.note("An approval of a merge into old branch %.7s is valid only in the old ledger. If the merge is still to be made, approve it again.", rest)
		case "origin":
			return m.noteOriginWarnings(rest, data)
		case "fork", "evidence":
			if settled, err := m.old.settled(name); !settled {
				return cmp.Or(err, cannot("Let an admin choose one with the old program.", "a producer has signed two histories (%q)", name))
			}
		default:
			return damaged("ref %q is unknown", name)
		}
		return nil
	})
}

// settled reports whether the admins have decided about the equivocation that a ref records.
func (l *oldLedger) settled(ref string) (bool, error) {
	var id []byte
	var term, epoch, sequence uint64
	if _, err := fmt.Sscanf(ref, "fork/%d/", &term); err == nil {
		s, _, err := record[oldSettings](l, l.head, "ledger")
		return s.Term > term, err
	}
	if _, err := fmt.Sscanf(ref, "evidence/%x/%d/%d", &id, &epoch, &sequence); err != nil {
		return false, damaged("ref %q is unknown", ref)
	}
	b, _, err1 := record[dd.Branch](l, l.head, "branch", id)
	_, resolved, err2 := record[hash](l, l.head, "resolved", id, int64(epoch), int64(sequence))
	return resolved || b.Epoch > epoch, cmp.Or(err1, err2)
}

// branch returns the new id of a block's branch.
func (m *migration) branch(block oldBlock) (hash, error) {
	if m.old.inherits(block.ID) {
		return m.inheritedBranch(block)
	}
	old := block.Branch
	if id, ok := m.branches[old]; ok {
		return id, nil
	}
	d, err := read[branch.Descriptor](m.old.oldStore, old, objectstore.KindBranch)
	if err != nil {
		return hash{}, err
	}
	id, _, err := m.writeDescriptor(old, d.Creator, d.Salt)
	return id, err
}

// writeDescriptor returns the new id and salt of a branch. It keeps its creator, who alone may continue it while it is unregistered.
func (m *migration) writeDescriptor(old hash, creator objectstore.Account, salt hash) (_, _ hash, err error) {
	if id, err := branch.NewID(m.old.id, creator, salt); err != nil || id != old {
		return hash{}, salt, damaged("branch %s does not match its creator", old.Short())
	}
	if creator == m.old.owner && salt == m.old.genesis.Salt {
		salt = m.salt
	}
	m.branches[old], err = m.putDescriptor(creator, salt)
	return m.branches[old], salt, err
}

func (m *migration) putDescriptor(creator objectstore.Account, salt hash) (id hash, err error) {
	data, err := branch.Descriptor{Version: 1, Ledger: m.new.ID(), Creator: creator, Salt: salt}.Encode()
	if err != nil {
		return hash{}, err
	}
	err = m.new.Store().Update(func(b objectstore.Batch) (err error) {
		id, err = b.Put(objectstore.KindBranch, data)
		return err
	})
	return id, err
}

// writeBranches writes the local names and heads.
func (m *migration) writeBranches() error {
	err := m.old.scan(spaceRef+"branch/", func(name string, data []byte) error {
		if err := m.writeBranch(data); err != nil {
			return fmt.Errorf("branch %q: %w", name, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	current, err := m.old.value(spaceRef+"HEAD", "the current branch")
	if err != nil {
		return err
	}
	db := m.new.Store()
	for _, name := range []branch.Name{branch.Main, branch.Name(current)} {
		if _, err := branch.Lookup(db, name); err != nil {
			return damaged("%v", err)
		}
	}
	return db.Update(func(b objectstore.Batch) error { return branch.SetCurrent(b, db, branch.Name(current)) })
}

func (m *migration) writeBranch(data []byte) error {
	rec, err := decode[branch.Record](data, "its record")
	if err != nil {
		return err
	}
	head, err := m.old.ref("head/" + rec.ID.String())
	if err != nil {
		return err
	}
	if stood, err := m.old.ref("stood/" + rec.ID.String()); err == nil && stood != head { // where the old program last put the head
		return damaged("another program has moved the head from block %s to %s", stood.Short(), head.Short())
	}
	if rec.Name == branch.Main && m.old.origin != nil {
		rec.From = m.old.origin.firstBlock
	}
	r := renamer{migration: m}
	r.block(&head)
	r.block(&rec.From)
	rec.ID, rec.Salt, err = m.writeDescriptor(rec.ID, rec.Creator, rec.Salt)
	if err := cmp.Or(r.err, err); err != nil {
		return err
	}
	m.heads[rec.ID] = head
	db := m.new.Store()
	if err := db.Update(func(b objectstore.Batch) error { return branch.Create(b, db, rec) }); err != nil {
		return err
	}
	return db.Update(func(b objectstore.Batch) error { return branch.Advance(b, rec.ID, rec.From, head) })
}
