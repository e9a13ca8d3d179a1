package dd

// In engine 3, admins can let anybody deploy personal contracts. That is recorded as the opening of a system contract, which has no
// other effect, so programs without engine 3 can still follow the directory.

// deploysContract is the system contract to which deploys write.
const deploysContract = "aergo_contract"

// OpenDeploys returns the change that lets anybody deploy personal contracts on main, and call those of others. It takes effect with
// engine 3.
func OpenDeploys() OpenContract {
	return OpenContract{
		Contract: deploysContract,
		Owner:    TeamMark,
	}
}

// CloseDeploys returns the change that ends OpenDeploys.
func CloseDeploys() OpenContract { return OpenContract{Contract: deploysContract} }

// HasOpenDeploys reports whether OpenDeploys is in effect.
func (s State) HasOpenDeploys() (bool, error) {
	engine, err := s.Engine()
	if err != nil || engine < teamEngine {
		return false, err
	}
	return s.isListedAsOpen(deploysContract, TeamMark)
}

// MissingForOpenDeploys returns the changes after which HasOpenDeploys is true. It fails while main has no price, so that
// no engine is activated in vain.
func (s State) MissingForOpenDeploys() ([]Change, error) {
	engines, err := s.missingEngines(teamEngine)
	if err != nil {
		return nil, err
	}
	isListed, err := s.isListedAsOpen(deploysContract, TeamMark)
	if err != nil || isListed {
		return engines, err
	}
	if err := OpenDeploys().checkHasPrice(s); err != nil {
		return nil, err
	}
	return append(engines, OpenDeploys()), nil
}
