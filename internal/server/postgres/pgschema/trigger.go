package pgschema

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// In PostgreSQL, triggers on both of its tables enforce a foreign key. Tools that load rows in any order turn them off with ALTER TABLE … DISABLE
// TRIGGER ALL. A ledger never stores a row that breaks a foreign key, so the key is suspended instead: it is checked only at COMMIT, and has no
// actions while the triggers of its parent are off. A note keeps its own options until ENABLE TRIGGER ALL.

// suspension is the note of a suspended foreign key.
type suspension struct {
	byChild, byParent    bool   // the triggers of that table are disabled
	onUpdate, onDelete   string // keys of referenceActions
	deferrable, deferred bool
}

const (
	suspensionNote   = sqltext.ValueNote
	suspensionFormat = "child %t parent %t update %s delete %s deferrable %t deferred %t"
)

func (p suspension) String() string {
	if !p.byChild && !p.byParent {
		return ""
	}
	return fmt.Sprintf(suspensionFormat, p.byChild, p.byParent, p.onUpdate, p.onDelete, p.deferrable, p.deferred)
}

// suspension returns the state of a foreign key, also of one that is not suspended.
func (k Constraint) suspension() suspension {
	var p suspension
	_, err := fmt.Sscanf(k.notes[suspensionNote], suspensionFormat, &p.byChild, &p.byParent, &p.onUpdate, &p.onDelete, &p.deferrable, &p.deferred)
	if err == nil {
		return p
	}
	return suspension{onUpdate: actionCode(k.OnUpdate), onDelete: actionCode(k.OnDelete), deferrable: k.Deferrable, deferred: k.Deferred}
}

// actionCode returns the letter of an action in PostgreSQL's syntax tree.
func actionCode(action string) string {
	for code, words := range referenceActions {
		if words == action {
			return code
		}
	}
	return "a"
}

func (k Constraint) isSuspended() bool { return k.Kind == 'f' && k.notes[suspensionNote] != "" }

// Declared returns the constraint with the options that it has when all triggers are enabled.
func (k Constraint) Declared() Constraint {
	if !k.isSuspended() {
		return k
	}
	p := k.suspension()
	k.OnUpdate, k.OnDelete = cmp.Or(referenceActions[p.onUpdate], noAction), cmp.Or(referenceActions[p.onDelete], noAction)
	k.Deferrable, k.Deferred = p.deferrable, p.deferred
	return k
}

// switchTriggers runs DISABLE TRIGGER ALL or ENABLE TRIGGER ALL.
func (d *ddl) switchTriggers(t *Table, disable bool) {
	s := d.schema(t.Schema)
	hasOwnTrigger := slices.ContainsFunc(s.Contract.Schema, func(o sqlcontract.Object) bool {
		return o.Type == "trigger" && strings.EqualFold(o.Table, t.stored)
	})
	refuseIf(disable && hasOwnTrigger, "disabling the trigger of a contract")

	for _, child := range s.Tables {
		for _, k := range slices.Backward(child.Constraints) { // dropping one then renumbers no other
			if k.Kind != 'f' {
				continue
			}
			p := k.suspension()
			if child.is(t) {
				p.byChild = disable
			}
			if k.Parent == t.Name {
				p.byParent = disable
			}
			if p != k.suspension() {
				d.suspend(child, k, p)
			}
		}
	}
}

// suspend gives a foreign key another state.
func (d *ddl) suspend(t *Table, k Constraint, p suspension) {
	next := k.Declared()
	if p.byChild || p.byParent {
		next.Deferrable, next.Deferred = true, true
	}
	if p.byParent {
		next.OnUpdate, next.OnDelete = noAction, noAction
	}
	next.body = next.referenceSQL(t, d.schema(t.Schema).Table(k.Parent))
	next.notes = next.notes.With(suspensionNote, p.String())
	d.redeclare(t, k, next.declaration)
}
