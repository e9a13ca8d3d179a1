package jsonview

// Revoked extends the record of a command that revokes something.
type Revoked struct {
	Remaining Access   `json:"remaining"`
	Pending   bool     `json:"pending"`  // the revocation is a request that has not run, so Remaining still includes what it revokes
	Unpushed  []string `json:"unpushed"` // remotes that grant the old access until the change reaches them
}

// Access is what an account can do in a ledger.
type Access struct {
	Owner         bool           `json:"owner"`
	Public        bool           `json:"public"`  // everybody can read the ledger
	Revoked       bool           `json:"revoked"` // the whole account is revoked, so its roles have no effect
	Roles         []BranchRole   `json:"roles"`
	ContractRoles []ContractRole `json:"contract_roles"`
	Unchecked     []string       `json:"unchecked,omitempty"` // branches whose rows this replica lacks, so their contract roles are unknown
}

// BranchRole is a role in the directory.
type BranchRole struct {
	Role     string `json:"role"`
	Branches string `json:"branches"` // a pattern
}

// ContractRole is a role of a contract, with the branches on which the account has it.
type ContractRole struct {
	Contract string   `json:"contract"`
	Role     string   `json:"role"`
	Branches []string `json:"branches"`
}
