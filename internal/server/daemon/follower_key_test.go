package daemon

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sync"
)

// briefPair fails with err, or else answers once and ends the connection.
type briefPair struct {
	sync.Pair
	err error
}

func (p briefPair) Watch(_ context.Context, tell func(sync.News)) error {
	if p.err != nil {
		return p.err
	}
	tell(sync.News{})
	return io.EOF
}

func TestALinkFallsBackToTheMachineKey(t *testing.T) {
	restricted, denied := fault.New(fault.Restricted, "", "restricted"), fault.New(fault.PermissionDenied, "", "denied")
	var l logins
	for _, c := range []struct {
		name                    string
		operator, machine, want error
		asMachine               bool
	}{
		{"a rule restricts the operator", restricted, nil, io.EOF, true},
		{"the operator may read again", nil, nil, io.EOF, false},
		{"the operator has no role", denied, nil, io.EOF, true},
		{"both are refused", restricted, denied, restricted, false},
		{"the network fails", io.ErrClosedPipe, nil, io.ErrClosedPipe, false},
	} {
		l.operator, l.machine = &login{Pair: briefPair{err: c.operator}}, &login{Pair: briefPair{err: c.machine}}
		asMachine := false
		err := l.Watch(t.Context(), func(sync.News) { asMachine = l.current() == l.machine })
		if !errors.Is(err, c.want) || asMachine != c.asMachine {
			t.Errorf("%s: error %v, machine key %v", c.name, err, asMachine)
		}
	}
}
