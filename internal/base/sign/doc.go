// Package sign holds keys, accounts and signatures.
//
// A key is ed25519 in an OpenSSH file, so ssh-keygen and ssh-agent can use it. An account
// is the hash of a [Descriptor]: one key, m of n keys, or a contract. A [Signature]
// covers a purpose, a ledger id and a hash, so that it is valid nowhere else. A [Seal]
// has all signatures that an account needs. It is stored beside the signed object.
//
//	key, err := sign.ParsePrivateKey(file, passphrase)
//	d, err := sign.KeyDescriptor(key.Public().(ed25519.PublicKey))
//	account := sign.AccountOf(d)                       // ag1…
//	s, err := sign.Sign(key, sign.PurposeBlock, ledger, id)
//	seal, err := sign.MakeSeal(d, s)
//	err = seal.Check(account, sign.PurposeBlock, ledger, id)
//
// There are two signature schemes. Scheme 1 is ed25519 over the [Message]. Scheme 2 is
// made by `ssh-keygen -Y sign` and by a [HardwareKey]. A key is identified by its bytes:
// 32, or the longer stored form of a HardwareKey.
//
// # Which signatures are valid
//
// In both schemes a signature is valid if it satisfies ZIP-215 and the public key is not
// of small order: s < L; the key and R decode, also from non-canonical encodings; and
// [8][s]B = [8]R + [8][k]A, with the cofactor. Unlike the rules of the standard library,
// these give the same answer for a single signature and for a batch, on every machine.
// For a key of small order, anybody can make a signature that is valid for any message.
//
// # Invariants
//
//   - Verify, Batch and KeyCache agree on every input.
//   - A signature of one scheme is never valid in the other. The signature of a hardware key covers its flags and counter, and
//     always needs a touch.
//   - A seal has exactly as many signatures as its descriptor requires, each by another of its keys, in the order of the keys. So one
//     set of signatures gives one seal.
//
// Formats: docs/formats/keys-and-signatures.md, vectors in
// testdata/vectors/keys.json and signatures.json.
package sign
