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
    function safeMint(address to, uint256 tokenId) external onlyOwner { _safeMint(to, tokenId); }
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
    function flood() external returns (bytes memory) { mark(); return new bytes(1_000_000); }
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

// Probe has a function for each opcode that takes an address.
contract Probe {
    function opCall(address a) public returns (bool ok) { (ok,) = a.call("ping"); }
    function opCallValue(address a) external returns (bool ok) { (ok,) = a.call{value: 1}(""); }
    function opCallcode(address a) external returns (bool ok) { assembly { ok := callcode(gas(), a, 0, 0, 0, 0, 0) } }
    function opDelegatecall(address a) external returns (bool ok) { (ok,) = a.delegatecall(""); }
    function opStaticcall(address a) external view returns (bool ok) { (ok,) = a.staticcall(""); }
    function opExtcodesize(address a) external view returns (uint256) { return a.code.length; }
    function opExtcodehash(address a) external view returns (uint256) { return uint256(a.codehash); }
    function opExtcodecopy(address a) external view returns (uint256 n) { assembly { extcodecopy(a, 0, 0, 32) n := mload(0) } }
    function opBalance(address a) external view returns (uint256) { return a.balance; }
    function opSelfdestruct(address a) external { selfdestruct(payable(a)); }
    function inTry(address a) external { try this.opCall(a) {} catch {} }
    function inChild(address a) external { new Curious(a); }
    function afterCreate(address a) external returns (bool) { new Child(); return opCall(a); }
    function value() external payable returns (uint256) { return msg.value; }
    function hash(uint32 rounds) external returns (bool) {
        bytes32 h;
        for (uint32 i = 0; i < rounds; i++) h = keccak256(abi.encode(h));
        return h != 0;
    }
}

contract Curious {
    uint256 public size;
    constructor(address a) { size = a.code.length; }
}

contract Factory {
    Probe probe = Probe(named("probe"));
    function make() external returns (Child) { return new Child(); }
    function makeSalted() external { new Child{salt: 0}(); }
    function makeAndShow() external { probe.opCall(address(new Child())); }
    function makeAndRevert() external { new Child(); probe.opBalance(address(0)); revert(); }
    function catchMake() external { try this.makeAndRevert() {} catch {} }
}

// Customer looks at an address before and after the factory creates a contract there.
contract Customer {
    function order() external returns (bool ok) {
        bytes32 hash = keccak256(abi.encodePacked(hex"ff", named("factory"), bytes32(0), keccak256(type(Child).creationCode)));
        address child = address(uint160(uint256(hash)));
        if (child.code.length == 0) Factory(named("factory")).makeSalted();
        (ok,) = child.call("");
    }
}

contract Orders {
    struct Line { string item; uint8 n; }
    struct Order { address buyer; bool isPaid; Line[] lines; }
    event Placed(Order order);
    function place(Order calldata order) external returns (Order memory) { emit Placed(order); return order; }
    function echo(bool b, int64 small, uint64 large, int72 negative, bytes2 raw) external pure returns (bool, int64, uint64, int72, bytes2) {
        return (b, small, large, negative, raw);
    }
}
