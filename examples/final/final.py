"""Checks, without aergo, that a quorum of validators has signed the block of a proof file.

Usage: python3 final.py PROOF

The file "producers" in the current folder lists the validators' public keys, one per line, as
"aergo key show --public" prints them. docs/formats/final.md and proof.md specify the bytes.
"""

import base64
import hashlib
import io
import sys
from pathlib import Path
from typing import Any, BinaryIO

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey


def read(f: BinaryIO) -> Any:
    """Returns the next CBOR value of a file."""
    kind, n = divmod(f.read(1)[0], 32)
    if n > 23:
        n = int.from_bytes(f.read(1 << n - 24), "big")
    if kind == 4:
        return [read(f) for _ in range(n)]
    if kind == 5:
        return {read(f): read(f) for _ in range(n)}
    return f.read(n) if kind in (2, 3) else n


def sha(kind: int, *parts: bytes) -> bytes:
    return hashlib.sha256(bytes([kind]) + b"".join(parts)).digest()


producers = {base64.b64decode(line.split()[1])[-32:] for line in Path("producers").read_text().splitlines()}
proof = read(io.BytesIO(Path(sys.argv[1]).read_bytes()))
ledger, branch, (since, _, final) = sha(0x20, proof[2]), sha(0x30, proof[4]), proof[11]
numbers = b"".join(n.to_bytes(8, "big") for n in (since, final[2], final[3]))
ballot = b"aergo-git signature 1\nvote\n" + ledger + sha(0x52, branch, b"\3", numbers, final[4])
signed = {key: signature for _, key, signature in (read(io.BytesIO(seal))[1][0] for seal in final[6])}
for key, signature in signed.items():
    Ed25519PublicKey.from_public_bytes(key).verify(signature, ballot)
if 2 * len(signed.keys() & producers) <= len(producers) + (len(producers) - 1) // 3:
    sys.exit("Too few producers have signed.")
blocks, headers = [sha(0x31, h) for h in proof[8]], [read(io.BytesIO(h)) for h in proof[8]]
if blocks != [final[4]] + [h[4][0] for h in headers[:-1]]:
    sys.exit("The blocks do not follow each other.")
print(f"Block {headers[-1][5]} is final: {blocks[-1].hex()}\nledger {ledger.hex()}\nbranch {branch.hex()}")
