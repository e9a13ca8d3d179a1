// Package wire is the only encoding of hashed, signed, stored and sent data.
//
// It has three forms. In each, every value has exactly one encoding:
//
//   - Objects: deterministic CBOR (RFC 8949 section 4.2.1) of Go structs with
//     integer keys or as arrays. [Marshal] and [Unmarshal].
//   - Keys: order-preserving tuples of cells, for the keys of the
//     state map. [AppendKey] and [DecodeKey].
//   - Rows: a CBOR array of SQL cells. The code is written by hand for speed, because every changed row passes through it. [AppendRow] and [DecodeRow].
//
// A SQL cell is a Go any that holds exactly one of nil, int64, string, []byte, bool,
// float64 or decimal.Decimal. Engine 1 knows only the first four; see [Basic].
//
// # Invariants
//
// Every accepted input encodes again to the same bytes. So different bytes always mean
// different values, and a hash of the bytes is a hash of the value. All decoders refuse
// floats and tags that are not cells, undefined, indefinite lengths, duplicate or unsorted keys, integers that
// are longer than necessary, invalid UTF-8, trailing bytes and nesting deeper than
// [MaxDepth]. Limit the length of foreign bytes before you decode them.
//
// # Example
//
// A struct is a map with integer keys, or an array:
//
//	type Header struct {
//		Version uint64 `cbor:"1,keyasint"`
//		Note    string `cbor:"2,keyasint,omitempty"`
//		Extra   wire.Extensions `cbor:"3,keyasint,omitempty"`
//	}
//	Header{Version: 1, Note: "a"}  =>  a2 01 01 02 61 61
//
// A key of the state map, (1, "ab", x'00'):
//
//	01 80 00 00 00 00 00 00 01 | 02 61 62 00 | 03 00 ff 00
//
// docs/formats/encoding.md describes the formats for other languages.
// testdata/vectors/wire.json has test vectors.
package wire
