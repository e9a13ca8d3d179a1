package wire

import "fmt"

// ReadUint reads one unsigned integer and returns it with the bytes after it.
func ReadUint(data []byte) (n uint64, rest []byte, err error) {
	major, arg, at, err := readHead(data, 0)
	if err != nil {
		return 0, nil, err
	}
	if major != majorUint {
		return 0, nil, fmt.Errorf("found CBOR major type %d, want an unsigned integer", major)
	}
	return arg, data[at:], nil
}
