package webui

import "github.com/aergo-git/aergo-git/internal/server/host/horde"

// nodesPage shows the nodes of a hub.
func nodesPage(v *visit) (page, error) {
	t, err := horde.Read(v, v.repo)
	if err != nil {
		return page{}, err
	}
	return page{name: "nodes", Title: "Nodes", Data: t.Status()}, nil
}
