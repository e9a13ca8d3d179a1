// Package statetest runs Ethereum's public state tests on the EVM module: make evm ETHEREUM_TESTS=FOLDER. The folder is
// GeneralStateTests of github.com/ethereum/tests.
//
// The package has a go.mod of its own, because it needs both aergo and go-ethereum, and neither may depend on the other.
package statetest
