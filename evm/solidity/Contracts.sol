// SPDX-License-Identifier: LGPL-3.0-or-later
pragma solidity ^0.8.24;

import "@openzeppelin/contracts/token/ERC20/ERC20.sol";
import "@openzeppelin/contracts/token/ERC721/ERC721.sol";
import "@openzeppelin/contracts/token/ERC721/utils/ERC721Holder.sol";
import "@openzeppelin/contracts/access/Ownable.sol";

contract Token is ERC20 {
    constructor(uint256 supply) ERC20("Gold", "GLD") { _mint(msg.sender, supply); }
}

// Busy is work for the benchmark.
contract Busy is Token(1e18) {
    constructor() { for (uint160 i = 0; i < 2000; i++) _transfer(msg.sender, address(1 + i % 50), 1); }
}

contract Deed is ERC721, Ownable {
    constructor() ERC721("Deed", "DEED") Ownable(msg.sender) {}
    function mint(address to, uint256 tokenId) external onlyOwner { _mint(to, tokenId); }
}

interface IBank {
    function pay(uint256 n) external returns (uint256);
    function back() external;
}

function named(string memory name) pure returns (address) { return address(uint160(uint256(keccak256(bytes(name))))); }

// Vault calls a Solidity contract and one in AERGOSQL.
contract Vault is ERC721Holder {
    function deposit(uint256 n) external returns (uint256) {
        IERC20(named("token")).transferFrom(msg.sender, address(this), n);
        return IBank(named("bank")).pay(n);
    }
    function held() external view returns (uint256) { return IERC20(named("token")).balanceOf(address(this)); }
}

contract Child {
    event Hello(uint8 n);
    uint8 public n;
    function count() external { emit Hello(++n); }
    function pay() external { IBank(named("bank")).pay(1); }
}

contract Hostile {
    uint8 public marks;
    Child public child = new Child();
    IBank constant bank = IBank(address(uint160(uint256(keccak256("bank")))));

    function context() external view returns (address, address, address, uint32, uint48) {
        return (msg.sender, tx.origin, address(this), uint32(block.number), uint48(block.timestamp));
    }
    function mark() public { marks++; }
    function loop() external { mark(); for (;;) {} }
    function fill() external { for (uint256 i = 1000;; i++) assembly { sstore(i, i) } }
    function shout() external { for (;;) assembly { log0(0, 30000) } }
    function grow(uint256 size) external { assembly { mstore(size, 1) } }
    function dive(uint16 depth, uint32 size) external returns (uint16) {
        assembly { mstore(add(size, 1024), 1) }
        return depth == 0 ? 0 : this.dive(depth - 1, size) + 1;
    }
    function recurse(uint256 n) public returns (uint256) { return recurse(n) + 1; }
    function divide(uint8 n) external pure returns (uint8) { return 1 / n; }
    function flood() external pure returns (bytes memory) { return new bytes(1_000_000); }
    function lie() external pure returns (uint8[] memory) { assembly { mstore(0, 32) mstore(32, not(0)) return(0, 64) } }
    function destroy() external { selfdestruct(payable(msg.sender)); }
    function signer(bytes32 hash, uint8 v, bytes32 r, bytes32 s) external pure returns (address) { return ecrecover(hash, v, r, s); }

    function reenter() external { bank.back(); }
    function payAndRevert() external { bank.pay(1); revert("no"); }
    function markAndRevert() external { mark(); revert("no"); }
    function catchMark() external { try this.markAndRevert() {} catch {} }
    function catchPayment() external { try this.payAndRevert() {} catch {} }
    function catchRefusal() external { try bank.pay(0) {} catch {} }
    function pay() external { bank.pay(1); }
    function payStatic() external view returns (bool ok) { (ok,) = address(bank).staticcall(abi.encodeCall(bank.pay, (1))); }
    function payInsideStatic() external returns (bool ok) { (ok,) = address(this).staticcall(abi.encodeCall(this.pay, ())); }
    function payDelegated() external returns (bool ok) { (ok,) = address(bank).delegatecall(abi.encodeCall(bank.pay, (1))); }
    function payByChild() external { child.pay(); }
    function count() external returns (uint8) { child.count(); return child.n(); }
}
