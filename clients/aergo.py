"""Use a ledger of aergo-git from Python.

    import aergo

    key = aergo.Key.load("robot")                               # a key file, as aergo key new makes it
    shop = aergo.connect("http://localhost:7070/shop", key)     # the address that aergo serve prints

    shop.call("shop.sell", {"sku": "tea", "n": 2})["rows"]      # runs an action: [{"total": 800}]
    shop.query("SELECT * FROM shop.item WHERE stock < ?1", 50)  # [{"sku": "tea", "price": 400, "stock": 38}]
    for block in shop.follow():                                 # waits for what happens from now on
        print(block["events"])

The key stays here and signs each call. Its account needs the role writer: the owner of the ledger runs
`aergo grant writer --to ACCOUNT`, with what key.account says.

**When an answer is lost**, the client sends the same signed bytes again, and the ledger runs them once. Only
a crash of your program can leave you without an answer. To be safe there, too, give the call a name of
your own, and call again after the crash. The second call gets the first answer, and changes nothing:

    shop.call("shop.sell", {"sku": "tea", "n": 2}, idempotency_key="order 1017")

**Many calls** go faster together. They share blocks, and answer i belongs to call i:

    receipts = shop.submit([shop.sign("shop.sell", {"sku": sku, "n": 1}) for sku in basket])

**Values** come as the ledger shows them everywhere: an INTEGER as int, a REAL as a number, a BOOLEAN as bool, and
every other type as str. So a DECIMAL is "12.50", which decimal.Decimal reads exactly, and a DATE is "2026-03-01".

This file needs Python 3.9 and the package cryptography. Install the wheel of a release, or copy the file into your program.
Formats: docs/formats/encoding.md, keys-and-signatures.md, transaction.md and request.md of aergo-git.
"""

import base64
import datetime
import decimal
import hashlib
import http.client
import io
import json
import math
import os
import re
import socket
import ssl
import struct
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

__version__ = ""  # set in the wheel

MAX_VALUE = 16 << 20  # bytes of a TEXT or BLOB
DAMAGED = "is damaged"
ENCRYPTED = "is encrypted with a passphrase"
MAX_BATCH = 2 << 20  # bytes of the signed calls in one request, unless it has only one
MAX_VERSION_1 = (1 << 20) - 106  # bytes of the header and arguments of a transaction of version 1, which has one signature


def connect(address, key=None, branch="main", *, token=None, timeout=None, allow_waiting=False):
    """Connects to the ledger at an address, with or without its part after #. Without a key, you can read a public ledger.

    token is "NAME:SECRET" of aergo token new, in place of a key: the server then signs the calls.
    timeout limits each request with its retries, in seconds. After a TimeoutError, a call may still run.
    With allow_waiting, call returns the receipt of a call that has not run yet. By default it raises Waiting.
    """
    return Ledger(address, key, branch, token=token, timeout=timeout, allow_waiting=allow_waiting)


class Refused(Exception):
    """The ledger said no: .code such as AG0411, .what happened and why, .next is what to do.

    .receipt is that of a call which a block records as failed, otherwise None.
    """

    def __init__(self, code, what, next="", receipt=None):
        super().__init__(f"{code} {what}. {next}".strip())
        self.code, self.what, self.next, self.receipt = code, what, next, receipt

    def __reduce__(self):
        return type(self), (self.code, self.what, self.next, self.receipt)


class Waiting(Exception):
    """A call is stored for the branch's producer, and may still succeed or fail. It is no Refused: a new call could run as well."""

    code = "AG0808"

    def __init__(self, receipt):
        super().__init__(receipt)
        self.receipt = receipt

    def __str__(self):
        return (f"{self.code} transaction {self.receipt['transaction']} is waiting for the producer, so its outcome is unknown. "
                "Repeat the call only with the same idempotency key.")


class Key:
    """A private key. Key() makes a new one. Whoever has the key can sign as .account."""

    def __init__(self, private=None):
        if private is not None and not isinstance(private, Ed25519PrivateKey):
            raise key_of_another_kind(type(private).__name__)
        self._private = private or Ed25519PrivateKey.generate()
        self.public = self._private.public_key().public_bytes(
            serialization.Encoding.Raw, serialization.PublicFormat.Raw)
        self.account = bech32m("ag", b"\x01" + digest(0x60, cbor([1, self.public])))

    @classmethod
    def load(cls, file):
        """Reads a file of aergo key new, ssh-keygen -t ed25519 or openssl genpkey that is not encrypted."""
        with open(os.path.expanduser(file), encoding="ascii", errors="replace") as f:
            return cls.parse(f.read())

    @classmethod
    def parse(cls, text):
        """Reads the text of such a file, which may come from your store of secrets. Any other key or file is Refused."""
        if "PRIVATE KEY" not in text:
            is_public = re.search(r"PUBLIC KEY|(^|\s)(ssh|ecdsa|sk)-\S+ AAAA", text)
            raise unusable_key("is a public key" if is_public else "is no key file")
        public = openssh_public_key(text) if "OPENSSH" in text else None
        read = serialization.load_ssh_private_key if public else serialization.load_pem_private_key
        try:
            key = cls(read(text.encode(), None))
        except TypeError:
            raise unusable_key(ENCRYPTED) from None
        except UnsupportedAlgorithm:
            raise key_of_another_kind("") from None
        except ValueError:
            raise unusable_key(DAMAGED) from None
        if public and public != key.public:
            raise unusable_key(DAMAGED)
        return key

    def save(self, file):
        """Writes a new file that load and aergo can read, and nobody but you."""
        text = self._private.private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.OpenSSH, serialization.NoEncryption())
        with os.fdopen(os.open(os.path.expanduser(file), os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as f:
            f.write(text)

    def sign(self, purpose, ledger, id):
        """Signs an id for one purpose and one ledger."""
        message = b"aergo-git signature 1\n" + purpose.encode() + b"\n" + ledger + id
        return [1, self.public, self._private.sign(message)]


class Ledger:
    """One branch of a ledger. connect makes it."""

    def __init__(self, address, key, branch, *, token=None, timeout=None, allow_waiting=False):
        if token is not None and (key or ":" not in token):
            raise ValueError('a token is "NAME:SECRET", and takes the place of a key')
        if timeout is not None and not 0 < timeout < math.inf:
            raise ValueError("timeout is a positive number of seconds")
        self._timeout = timeout
        self._allow_waiting = allow_waiting
        self._basic = token and "Basic " + base64.b64encode(token.encode()).decode()
        url, _, about = address.partition("#")
        ledger, _, server = about.partition(".")
        self._url = urllib.parse.urlsplit(url.rstrip("/"))
        self._server = bytes.fromhex(server) or bytes(16)  # the pin of its certificate
        self._pinned, self._tls = bool(server), None
        self._token, self._owners, self._types = None, {}, {}
        self.key, self.branch = key, branch
        status = self.get("status")
        if ledger and ledger != status["ledger"]:
            raise Refused("AG0601", f"the server has another ledger at this address, {status['ledger']}")
        self.id = bytes.fromhex(status["ledger"])
        self.account = status.get("account")  # for which the key signs: its own, unless that has got new keys
        self._by = status.get("by")
        self._hours = 12 if status.get("stranger") and branch == "main" else 90 * 24  # until a call expires
        branches = {b["name"]: b for b in status["branches"]}
        if branch not in branches:
            raise Refused("AG0202", f"there is no branch {branch}")
        self._branch = bytes.fromhex(branches[branch]["id"])
        self.price = branches[branch].get("offer")  # the most that calls pay for a million gas, in billionths of a coin

    def call(self, action, args={}, idempotency_key=None, message=None, gas_limit=1_000_000):
        """Runs an action, "contract.action", and returns its receipt when the block is on the disk of the server.

        Arguments are int, bool, str, bytes or None, or for a parameter of the matching type a Decimal, float,
        date, datetime, time, timedelta or UUID. Any other value, such as the float 12.5 for a DECIMAL, raises
        TypeError or ValueError before anything is signed. The receipt has the rows that the action returns, its
        events, and the rows that it changed. If the contract refuses the call, nothing changes, and call
        raises Refused. If the producer of the branch is away, see allow_waiting of connect.
        A message explains the call, and is signed with it.
        """
        if self._basic:
            receipt = self._call_with_token(action, args, idempotency_key, gas_limit, message)
        else:
            receipt, = self.submit([self.sign(action, args, idempotency_key, gas_limit, message)])
        if receipt["status"] == "waiting" and not self._allow_waiting:
            raise Waiting(receipt)
        if receipt["status"] not in ("ok", "waiting"):
            raise Refused(receipt["code"], receipt["reason"], receipt.get("next", ""), receipt)
        return receipt

    def sign(self, action, args={}, idempotency_key=None, gas_limit=1_000_000, message=None):
        """Signs a call without sending it. The result is a line of text, good for one run.

        It expires after 90 days, or after 12 hours if the account has no role.
        """
        if not self.key:
            raise TypeError("signing needs a key: give one to connect")
        contract, _, action = action.partition(".")
        owner = self._owner(args.get("account", "") if contract == "aergo_role" else contract)
        cells = self._cells(contract, action, args)
        arguments = cbor(cells)
        blind, now = os.urandom(32), milliseconds()
        if idempotency_key is None:
            salt = now.to_bytes(6, "big") + os.urandom(26)
        else:
            exact("idempotency_key", idempotency_key)
            of = "" if contract.startswith("aergo_") else owner
            salt = digest(0x71, cbor([self.id, contract, of, action, idempotency_key]))
        fields = {
            1: 1,  # version
            2: 1,  # a call
            3: self.id,
            4: self._branch,
            5: contract,
            6: action,
            7: digest(0x33, blind, arguments),
            8: self.account,
            9: salt,
            10: now,
            11: now + self._hours * 3_600_000,
            13: exact("gas_limit", gas_limit),
            14: exact("price", self.price) or None,
            18: message_extension(message),
            19: self._by,
            20: idempotency_key is not None or None,
            21: [owner] if owner != self.account else None,
        }
        fields = {number: v for number, v in fields.items() if v is not None}
        if any(isinstance(v, (bool, float)) for v in cells.values()) or len(cbor(fields)) + len(arguments) > MAX_VERSION_1:
            fields[1] = 2
        header = cbor(fields)
        signature = self.key.sign("transaction", self.id, digest(0x32, header))
        request = cbor({1: 1, 2: 1, 3: header, 4: blind, 5: arguments, 6: [[self.account] + signature]})
        return "aergo-request-v1 " + base64.b64encode(request).decode()

    def submit(self, lines, until="sealed"):
        """Sends signed calls and returns a receipt for each. It raises nothing if a call is refused: see "status".

        To send the same lines again is safe. A call that ran before gets its first receipt, with "repeated".

        until="ordered" does not wait for the disk of the server. Then a receipt has the producer's signed "promise",
        which ends if the server dies before the call is on the disk. Queries see the call from then on.
        aergo proof promise checks the promise.
        """
        receipts = []
        for batch in batches(lines):
            receipts += self._json("transactions?until=" + until, "\n".join(batch).encode(), "text/plain")
        return receipts

    def store(self, file):
        """Stores a file, and returns what an argument of the type FILE takes: {"paper": shop.store("acme.pdf")}."""
        with open(os.path.expanduser(file), "rb") as f:
            data = f.read()
        kind = urllib.parse.urlencode({"type": os.path.splitext(file)[1][1:]})
        return self._json(f"/-/files{self._url.path}/?{kind}", data, "application/octet-stream")["file"]

    def query(self, sql, *params, at=None, binary=False):
        """Returns the rows of a SELECT as dicts. at is a revision: "main~3", "#12", "@2026-11-01", a tag or block.

        A BLOB is a text such as "0x00ff", or with binary, bytes. As a parameter it must be bytes.
        Of columns with one name, all but the last are "name:1", "name:2" and so on.
        """
        values = ",".join(parameter(f"parameter ?{i}", v) for i, v in enumerate(params, 1))
        ask = json.dumps({"sql": sql, "at": at or self.branch, **({"binary": True} if binary else {})})
        rows = self._json("query", f'{ask[:-1]},"params":[{values}]}}'.encode(), "application/json")["rows"]
        if not binary:
            return rows
        return [{name: bytes.fromhex(v["blob"][2:]) if isinstance(v, dict) else v for name, v in row.items()} for row in rows]

    def follow(self, since=None, rows=False):
        """Yields each new block of the branch with its events, for ever. It connects again by itself.

        Store block["block"] together with what you make of the block, and pass it as since after a restart:
        then you get each block once. since="0" begins with the first block. With rows, each block also has the
        rows that it changed, which is enough to keep a copy of a table elsewhere.
        """
        since = since or self.get("blocks/" + urllib.parse.quote(self.branch, safe=""))["block"]
        while True:
            try:
                ask = {"branch": self.branch, "since": since, "rows": json.dumps(rows)}
                with self._send("events?" + urllib.parse.urlencode(ask), stream=True) as stream:
                    for line in stream:
                        if line.startswith(b"data: ") and line.endswith(b"\n"):
                            block = json.loads(line[6:])
                            since = block["block"]
                            yield block
            except (OSError, http.client.HTTPException):
                pass  # the server starts again, or the network does
            time.sleep(1)

    def get(self, path, **params):
        """Reads anything else: get("log", limit=5), get("transactions/ID"). openapi.json lists it all."""
        return self._json(path + "?" + urllib.parse.urlencode(params))

    def _call_with_token(self, action, args, idempotency_key, gas_limit, message):
        """Lets the server sign a call. It always has an idempotency key, so that a retry does not run it again."""
        contract, _, action = action.partition(".")
        if idempotency_key is None:
            idempotency_key = os.urandom(16).hex()
        if not isinstance(idempotency_key, str) or not idempotency_key:
            raise TypeError("with a token, idempotency_key is a str that is not empty")
        cells = self._cells(contract, action, args)
        for name, v in cells.items():
            if isinstance(v, bytes) and self._read_types(contract).get(action, {}).get(name, "BLOB") != "BLOB":
                raise TypeError(f"argument {name} is bytes, but its parameter is no BLOB")  # in JSON it would pass for a text
        call = {"contract": contract, "action": action, "args": cells, "branch": self.branch,
                "idempotency_key": idempotency_key, "gas_limit": exact("gas_limit", gas_limit)}
        if message_extension(message):
            call["message"] = message
        return self._json("calls", json.dumps(call, ensure_ascii=False, default=blob_text).encode(), "application/json")

    def _json(self, *request):
        return json.loads(self._send(*request))

    def _send(self, path, body=None, content=None, stream=False):
        """Sends a request until it is answered, and returns the body or the open stream. No request has an effect twice."""
        path = path if path.startswith("/") else f"/api/v1{self._url.path}/{path}"
        url = f"{self._url.scheme}://{self._url.netloc}{path}"
        deadline = time.monotonic() + self._timeout if self._timeout and not stream else math.inf
        for pause in (0.1, 0.5, 2, 5, 10, None):
            try:
                if self._pinned and not self._tls:
                    self._tls = pinned(self._url, self._server, seconds_until(deadline))
                if self.key and not self._token:
                    self._token = self._greet(deadline)
                headers = {"Authorization": "Bearer " + self._token if self._token else self._basic, "Content-Type": content}
                answer = self._open(url, body, headers, deadline)
                return answer if stream else read_body(answer, deadline)
            except urllib.error.HTTPError as e:
                failure = answered(e)
                if e.code == 401 and self.key:
                    self._token = None  # the session has ended
                elif e.code < 500 and e.code != 429:
                    raise failure from None
                if pause and e.headers.get("Retry-After", "").isdecimal():
                    pause = min(int(e.headers["Retry-After"]), 30)
            except (OSError, http.client.HTTPException) as e:
                failure = e
            if time.monotonic() + (pause or 0) >= deadline:
                raise TimeoutError(f"no answer within {self._timeout} seconds; a call may still run") from failure
            if pause is None:
                raise failure
            time.sleep(pause)

    def _open(self, url, body, headers, deadline):
        request = urllib.request.Request(url, body)
        for name, value in headers.items():
            if value:
                request.add_unredirected_header(name, value)  # a redirect must not take the secret to another host
        return urllib.request.urlopen(request, timeout=seconds_until(deadline), context=self._tls)

    def _greet(self, deadline):
        """Proves to the server who we are, and returns the token of the session."""
        host = self._url.netloc
        greeting = cbor({1: 1, 2: host, 3: self._server, 4: milliseconds(), 5: os.urandom(16)})
        body = cbor({1: greeting, 2: self.key.sign("session", bytes(32), digest(0x50, greeting))})
        return read_body(self._open(f"{self._url.scheme}://{host}/v1/session", body, {}, deadline), deadline).hex()

    def _cells(self, contract, action, args):
        """Converts the arguments of a call by the types of its parameters."""
        def convert(actions):
            return {name: argument(f"argument {name}", v, actions.get(action, {}).get(name, "")) for name, v in args.items()}

        if action in self._types.get(contract, {}):
            try:
                return convert(self._types[contract])
            except (TypeError, ValueError):
                pass  # a new version may have other types
        return convert(self._read_types(contract))

    def _read_types(self, contract):
        """Returns the types of a contract's parameters by action and name, and remembers them."""
        if contract.startswith("aergo_"):
            return {}
        try:
            actions = self.get("contracts/" + urllib.parse.quote(contract, safe=""), at=self.branch)["abi"]["actions"]
        except Refused as e:
            if e.code != "AG0401":
                raise
            actions = []  # the receipt says that there is no such contract
        self._types[contract] = {a["name"]: {p["name"]: p["type"] for p in a["params"]} for a in actions}
        return self._types[contract]

    def _owner(self, contract):
        """Returns the owner of a contract. A name that no contract has counts as our own."""
        if contract not in self._owners and not contract.startswith(("aergo_", "ag1")):
            self._owners = {c["name"]: c["owner"] for c in self.get("contracts", at=self.branch)}
        return self._owners.get(contract, self.account)


def unusable_key(cause):
    return Refused("AG0102", f"this is not an unencrypted Ed25519 private key: it {cause}", "Make a key with: aergo key new NAME")


def key_of_another_kind(name):
    """Returns the error for a key of another algorithm, by its name in OpenSSH or the name of its class."""
    if name.startswith("sk-"):
        return unusable_key("is a hardware key")
    if "rsa" in name.lower():
        return unusable_key("is an RSA key")
    return unusable_key("is an ECDSA key" if name.lower().startswith(("ec", "_elliptic")) else "is a key of another algorithm")


def openssh_public_key(text):
    """Returns the public half in a file of ssh-keygen, which OpenSSH describes in PROTOCOL.key. The secret half must be readable Ed25519."""
    def take(n):
        part = file.read(n)
        if len(part) < n:
            raise unusable_key(DAMAGED)
        return part

    def string():
        return take(int.from_bytes(take(4), "big"))

    try:
        file = io.BytesIO(base64.b64decode(re.sub(r"-----[^-]+-----", "", text)))
    except ValueError:
        raise unusable_key(DAMAGED) from None
    if take(15) != b"openssh-key-v1\0":
        raise unusable_key(DAMAGED)
    cipher = string()
    string()  # how a passphrase becomes the cipher's key
    string()  # the options of that
    take(8)  # the number of keys, and the length of the first public one
    kind = string().decode("latin-1")
    if kind != "ssh-ed25519":
        raise key_of_another_kind(kind)
    if cipher != b"none":
        raise unusable_key(ENCRYPTED)
    return string()


def batches(lines):
    """Splits signed calls into lists that fit a request."""
    batch, size = [], 0
    for line in lines:
        if batch and (len(batch) == 1000 or size + len(line) > MAX_BATCH):
            yield batch
            batch, size = [], 0
        batch.append(line)
        size += len(line) + 1
    if batch:
        yield batch


def seconds_until(deadline):
    """Returns how long a socket may be silent."""
    left = deadline - time.monotonic()
    if left <= 0:
        raise TimeoutError()
    return 60 if left == math.inf else left


def read_body(answer, deadline):
    """Reads an answer in parts, so that one which only trickles ends, too."""
    body = bytearray()
    with answer:
        while part := answer.read1(1 << 20):
            seconds_until(deadline)
            body += part
        if answer.length:
            raise http.client.IncompleteRead(body, answer.length)
    return body


def answered(e):
    """Makes a Refused of an answer with an error."""
    try:
        said = json.load(e)
        return Refused(said["code"], said["what"], said["next"], said if "status" in said else None)
    except (ValueError, LookupError, TypeError, OSError, http.client.HTTPException):  # a proxy may answer anything
        if e.code != 403:
            return Refused("AG0801", f"the server answered {e.code} {e.reason}")
        return Refused("AG0803", "the server does not believe who we are",
                       "Compare the clocks of both machines. A proxy must pass on the header Host.")


def pinned(url, pin, timeout=60):
    """Accepts only the certificate whose key has this pin, as the part of an address after the dot says."""
    if url.scheme != "https":
        raise Refused("AG0802", "the server's key can be checked only with https")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE  # the first connection only reads the certificate
    with tls.wrap_socket(socket.create_connection((url.hostname, url.port or 443), timeout), server_hostname=url.hostname) as first:
        pem = ssl.DER_cert_to_PEM_cert(first.getpeercert(True))
    key = x509.load_pem_x509_certificate(pem.encode()).public_key()
    der = key.public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
    if hashlib.sha256(der).digest()[:16] != pin:
        raise Refused("AG0802", "the server has another key than the address says")
    tls.verify_mode = ssl.CERT_REQUIRED
    tls.load_verify_locations(cadata=pem)
    return tls


def message_extension(message):
    """Returns the extensions of a header with this message, or None if there is no message."""
    if message is None or message == "":
        return None
    if not isinstance(message, str) or len(exact("message", message).encode()) > 4096 or "\0" in message:
        raise ValueError("a message is a text of at most 4096 bytes, without the character NUL")
    return {9: message}


def milliseconds():
    return time.time_ns() // 1_000_000


def digest(kind, *parts):
    """Hashes an object. Its kind comes first, so that no object is taken for one of another kind."""
    return hashlib.sha256(bytes([kind]) + b"".join(parts)).digest()


def blob_text(data):
    return "0x" + data.hex()


def argument(what, v, declared):
    """Returns the cell for a parameter of a type such as DECIMAL(12,2). The type is "" if the parameter is unknown."""
    kind, kinds = declared.partition("(")[0], kinds_of(v)
    if kind in kinds:
        cell = typed(what, v, kind)
    elif kinds and not isinstance(v, bool):
        advice = 'give a Decimal or a str, such as "12.50"' if kind == "DECIMAL" else f"it needs a parameter of the type {kinds[0]}"
        raise TypeError(f"{what} is a {type(v).__name__}, but its parameter is {kind or 'unknown'}: {advice}")
    elif kind == "BLOB" and isinstance(v, str) and len(v) % 2 == 0 and re.fullmatch("0x[0-9a-fA-F]*", v):
        cell = bytes.fromhex(v[2:])
    else:
        cell = exact(what, v)
    if isinstance(cell, str) and "\0" in cell:
        raise Refused("AG0403", f"{what} has the character NUL, which no text may have", "Use a BLOB.")
    if isinstance(cell, (str, bytes)) and len(cell.encode() if isinstance(cell, str) else cell) > MAX_VALUE:
        raise Refused("AG0421", f"{what} is larger than 16 MiB", "Store it as a FILE.")
    if cell is not None and not fits(cell, kind, [int(n) for n in re.findall(r"\d+", declared)]):
        raise ValueError(f"{what} does not fit {declared} exactly: round or shorten it first")
    return cell


def fits(cell, kind, limits):
    """Tells whether a type holds a cell without rounding or cutting it. The ledger judges a text that is malformed."""
    if kind == "REAL" and isinstance(cell, int):
        return float(cell) == cell
    if kind == "VARCHAR" and limits:
        return len(str(cell)) <= limits[0]
    if kind in ("TIME", "TIMESTAMP", "TIMESTAMPTZ"):
        fraction = re.search(r":\d+\.(\d+)", str(cell))
        return not fraction or len(fraction[1].rstrip("0")) <= (limits[0] if limits else 6)
    number = kind == "DECIMAL" and re.fullmatch(r"[+-]?(\d*)(?:\.|(?!\d))(\d*)(?:[eE]([+-]?\d+))?", str(cell).strip())
    if not number or not (digits := (number[1] + number[2]).lstrip("0")):
        return True
    before = len(digits) - len(number[2]) + int(number[3] or 0)  # digits before the point
    after = len(digits.rstrip("0")) - before
    if not limits:
        return max(before, 0) + max(after, 0) <= 38
    precision, scale = (limits + [0])[:2]
    return before <= precision - scale and after <= scale


def kinds_of(v):
    """Returns the types of the parameters that take a value. It is empty for a value that is sent as it is."""
    naive = isinstance(v, (datetime.datetime, datetime.time)) and v.utcoffset() is None
    for python, kinds in (
        (bool, ["BOOLEAN"]), (float, ["REAL"]), (decimal.Decimal, ["DECIMAL", "REAL"]), (uuid.UUID, ["UUID"]),
        (datetime.datetime, ["TIMESTAMP"] if naive else ["TIMESTAMPTZ", "TIMESTAMP"]), (datetime.date, ["DATE"]),
        (datetime.time, ["TIME"] if naive else []), (datetime.timedelta, ["INTERVAL"]),
    ):
        if isinstance(v, python):
            return kinds
    return []


def typed(what, v, kind):
    """Returns the cell for a value that a parameter of this type takes. A datetime with a zone is converted to UTC."""
    if isinstance(v, float) and not math.isfinite(v) or isinstance(v, decimal.Decimal) and not v.is_finite():
        raise ValueError(f"{what} is {v}, which is not a finite number")
    if isinstance(v, float):
        return v + 0.0  # a ledger has no negative zero
    if isinstance(v, decimal.Decimal):
        return format(v, "f")
    if isinstance(v, datetime.timedelta):
        sign, v = "-" if v.days < 0 else "", abs(v)
        return f"{sign}{v.days} days {sign}{v.seconds}.{v.microseconds:06} seconds"
    if isinstance(v, datetime.datetime) and v.utcoffset() is not None:
        v = v.astimezone(datetime.timezone.utc).replace(tzinfo=None)
    if isinstance(v, (datetime.datetime, datetime.time)):
        return (str(v).rstrip("0") if v.microsecond else str(v)) + ("+00" if kind == "TIMESTAMPTZ" else "")
    return v if isinstance(v, bool) else str(v)


def parameter(what, v):
    """Returns the JSON for a parameter of a query. A Decimal is a number with all its digits."""
    kinds = kinds_of(v)
    if not kinds or isinstance(v, bool):
        return json.dumps(exact(what, v), ensure_ascii=False, default=lambda data: {"blob": blob_text(data)})
    cell = typed(what, v, kinds[0])
    if not isinstance(v, decimal.Decimal):
        return json.dumps(cell)
    return cell if "." in cell or abs(v) < 1 << 63 else cell + "e0"  # the server takes a plain whole number for an INTEGER


def exact(what, v):
    """Returns a value as a ledger stores it, or raises if the ledger would get another value. what names it in the error."""
    if isinstance(v, int):
        if not -1 << 63 <= v < 1 << 63:
            raise ValueError(f"{what} does not fit an INTEGER of 64 bits")
        return int(v)
    if isinstance(v, str) and re.search(r"[\ud800-\udfff]", v):
        raise ValueError(f"{what} has half of a surrogate pair, which UTF-8 cannot encode")
    if isinstance(v, (bytearray, memoryview)):
        return bytes(v)
    if v is None or isinstance(v, (str, bytes)):
        return v
    raise TypeError(f"{what} is of the type {type(v).__name__}: give an int, bool, str, bytes or None")


def cbor(v):
    """Encodes a value in its only form: RFC 8949, section 4.2.1."""
    if v is None:
        return b"\xf6"
    if isinstance(v, bool):
        return b"\xf5" if v else b"\xf4"
    if isinstance(v, float):
        return b"\xfb" + struct.pack(">d", v)
    if isinstance(v, int):
        return head(0, v) if v >= 0 else head(1, -1 - v)
    if isinstance(v, bytes):
        return head(2, len(v)) + v
    if isinstance(v, str):
        return head(3, len(v.encode())) + v.encode()
    if isinstance(v, list):
        return head(4, len(v)) + b"".join(map(cbor, v))
    if isinstance(v, dict):
        return head(5, len(v)) + b"".join(k + x for k, x in sorted((cbor(k), cbor(x)) for k, x in v.items()))
    raise TypeError(f"a ledger has no {type(v).__name__}: give an int, str, bytes or None")


def head(major, n):
    if n < 24:
        return bytes([major << 5 | n])
    size = next(i for i in range(4) if n < 1 << (8 << i))  # 1, 2, 4 or 8 bytes
    return bytes([major << 5 | 24 + size]) + n.to_bytes(1 << size, "big")


def bech32m(prefix, data):
    """Writes an account as BIP 350 says: five bits in each letter, and six letters that find typing errors."""
    bits = "".join(f"{b:08b}" for b in data)
    words = [int(bits[i:i + 5].ljust(5, "0"), 2) for i in range(0, len(bits), 5)]
    check = 1
    for w in [ord(c) >> 5 for c in prefix] + [0] + [ord(c) & 31 for c in prefix] + words + [0] * 6:
        top, check = check >> 25, (check & 0x1FFFFFF) << 5 ^ w
        for i, g in enumerate((0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)):
            check ^= g if top >> i & 1 else 0
    check ^= 0x2BC830A3
    words += [check >> 5 * i & 31 for i in range(5, -1, -1)]
    return prefix + "1" + "".join("qpzry9x8gf2tvdw0s3jn54khce6mua7l"[w] for w in words)
