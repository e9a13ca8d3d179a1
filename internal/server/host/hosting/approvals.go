package hosting

import "github.com/aergo-git/aergo-git/objectstore"

// OpApprovals returns the accounts whose approvals of a merge the host has and counts.
const OpApprovals Operation[Merging, []objectstore.Account] = "approvals"

// Merging names the merge of a block into a branch of the ledger at a place.
type Merging struct {
	Place  string           `json:"place"`
	Into   string           `json:"into"`
	Source objectstore.Hash `json:"source"`
}
