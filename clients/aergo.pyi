import datetime
import decimal
import os
import uuid
from collections.abc import Generator, Iterable, Mapping
from typing import Any, Literal, TypedDict, type_check_only

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from typing_extensions import NotRequired, Self, TypeAlias

__version__: str

_Path: TypeAlias = str | os.PathLike[str]
_Row: TypeAlias = dict[str, Any]
_Value: TypeAlias = (
    int | float | str | bytes | bytearray | memoryview | decimal.Decimal | uuid.UUID
    | datetime.date | datetime.time | datetime.timedelta | None
)

@type_check_only
class Event(TypedDict):
    contract: str
    name: str
    fields: _Row

@type_check_only
class BlockEvent(Event):
    id: str
    transaction: str

@type_check_only
class Change(TypedDict):
    contract: str
    table: str
    key: _Row
    old: _Row | None
    new: _Row | None

@type_check_only
class Block(TypedDict):
    block: str
    number: int
    time: str
    events: list[BlockEvent]
    rows: NotRequired[list[Change]]
    missing: NotRequired[list[str]]

@type_check_only
class Receipt(TypedDict):
    status: Literal["ok", "failed", "excluded", "waiting", "not admitted"]
    gas: int
    changes: list[Change]
    transaction: NotRequired[str]
    block: NotRequired[str]
    branch: NotRequired[str]
    stage: NotRequired[Literal["promised", "sealed", "final"]]
    columns: NotRequired[list[str]]
    rows: NotRequired[list[_Row]]
    events: NotRequired[list[Event]]
    code: NotRequired[str]
    reason: NotRequired[str]
    next: NotRequired[str]
    repeated: NotRequired[bool]
    waiting: NotRequired[bool]
    proposed: NotRequired[bool]
    fee: NotRequired[int]
    payer: NotRequired[str]
    promise: NotRequired[str]

def connect(
    address: str, key: Key | None = None, branch: str = "main", *,
    token: str | None = None, timeout: float | None = None, allow_waiting: bool = False,
) -> Ledger: ...

class Refused(Exception):
    code: str
    what: str
    next: str
    receipt: Receipt | None
    def __init__(self, code: str, what: str, next: str = "", receipt: Receipt | None = None) -> None: ...

class Waiting(Exception):
    code: str
    receipt: Receipt
    def __init__(self, receipt: Receipt) -> None: ...

class Key:
    public: bytes
    account: str
    def __init__(self, private: Ed25519PrivateKey | None = None) -> None: ...
    @classmethod
    def load(cls, file: _Path) -> Self: ...
    @classmethod
    def parse(cls, text: str) -> Self: ...
    def save(self, file: _Path) -> None: ...
    def sign(self, purpose: str, ledger: bytes, id: bytes) -> list[int | bytes]: ...

class Ledger:
    id: bytes
    key: Key | None
    branch: str
    account: str | None
    price: int | None
    def __init__(
        self, address: str, key: Key | None, branch: str, *,
        token: str | None = None, timeout: float | None = None, allow_waiting: bool = False,
    ) -> None: ...
    def call(
        self, action: str, args: Mapping[str, object] = {}, idempotency_key: str | int | bytes | None = None,
        message: str | None = None, gas_limit: int = 1_000_000,
    ) -> Receipt: ...
    def sign(
        self, action: str, args: Mapping[str, object] = {}, idempotency_key: str | int | bytes | None = None,
        gas_limit: int = 1_000_000, message: str | None = None,
    ) -> str: ...
    def submit(self, lines: Iterable[str], until: Literal["ordered", "sealed", "final"] = "sealed") -> list[Receipt]: ...
    def store(self, file: _Path) -> str: ...
    def query(self, sql: str, *params: _Value, at: str | None = None, binary: bool = False) -> list[_Row]: ...
    def follow(self, since: str | None = None, rows: bool = False) -> Generator[Block]: ...
    def get(self, path: str, **params: str | int) -> Any: ...
