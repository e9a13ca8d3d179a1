package sync

import (
	"context"
	"net/http"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

const (
	// MaxHandovers is the largest number of handovers in one response.
	MaxHandovers = 32
	// maxHandover is the size of a transaction, which no handover can exceed.
	maxHandover = 1 << 20
)

// handoverRequest asks for the handovers of a branch from a block number on.
type handoverRequest struct {
	_      struct{} `cbor:",toarray"`
	Branch branch.ID
	From   uint64
}

// Handovers returns the first MaxHandovers proofs of changes of a branch's validators, from a block number on. It verifies nothing.
// A server has only the handovers whose certificates it has seen. See docs/formats/link.md.
func (c *Client) Handovers(ctx context.Context, id branch.ID, from uint64) (list [][]byte, err error) {
	body, err := wire.Marshal(handoverRequest{Branch: id, From: from})
	if err != nil {
		return nil, err
	}
	answer, err := c.ask(ctx, "handovers", bytesOf(body), pace{left: firstWait, pause: frameWait})
	if err != nil {
		return nil, err
	}
	defer answer.Close()
	err = ReadParts(answer.from, func(_ objectstore.Kind, data []byte) error {
		if len(list) == MaxHandovers || len(data) > maxHandover {
			return lie("it sent too many handovers, or one that is too large")
		}
		list = append(list, data)
		return nil
	})
	return list, err
}

// handovers answers a client that may read the branch.
func (h *Server) handovers(w http.ResponseWriter, a *asked) {
	body, err := readBody(w, a.Request, a.conn, maxGreeting)
	if err != nil {
		h.refuse(w, http.StatusNotFound, denied)
		return
	}
	what, err := a.readable()
	if !h.may(w, a, err) {
		return
	}
	var q handoverRequest
	if wire.UnmarshalLimit(body, &q, maxGreeting) != nil {
		h.refuse(w, http.StatusBadRequest, fault.New(fault.ProtocolViolation, "", "the request cannot be read"))
		return
	}
	isAsked := func(head Head) bool { return objectstore.Sum(objectstore.KindBranch, head.Descriptor) == q.Branch }
	if what.Handovers == nil || !slices.ContainsFunc(what.Heads, isAsked) {
		h.refuse(w, http.StatusNotFound, denied)
		return
	}

	list, err := what.Handovers(q.Branch, q.From)
	if err != nil {
		h.fails(w, a, err)
		return
	}
	for _, data := range list {
		if err := writePart(w, objectstore.KindFile, data); err != nil {
			h.completes(a, err)
			return
		}
	}
	h.completes(a, write(w, kindEnd))
}
