// Package treefile looks after the SQLite files of a working tree and their checksums.
//
// SQLite has no checksums. With a damaged file it would compute wrong results, which signed blocks would keep for ever. So a [File]
// knows the CRC-32C of each page, and SQLite gets no page that differs from it. The checksums protect against accidents only: anybody
// who can write the file can write them, too.
//
// # The record
//
// The checksums are saved in a record beside the file, but only at moments when the file alone has all committed transactions: after it
// was built, when it is closed, and before its write-ahead log begins again. In the last case, the record also has the header of that
// log. The record has a checksum of its own, so it describes one version of the file. A page of another version fails its check, also
// if whole writes were lost or reordered.
//
// SQLite checks the frames of a log when it recovers it, and takes those before the first bad one. A checkpoint changes only pages that
// the log has, so the recorded version and any beginning of its log are a committed state, or else a page fails its check. Each state
// names its Merkle root.
//
// # Opening a file
//
// [Open] reads only the record, unless the file is small or there is a reason for doubt:
//
//	file                                            log   result
//	unchanged, in the same boot of the machine      any   pages are checked when they are read
//	changed since the record was saved              any   all pages are checked first, except those in the log
//	another boot, device or inode                   no    all pages are checked first
//	another boot, device or inode, or no proof      yes   refused
//	no record, or a log that the record lacks       any   refused
//
// Release 1.1 keeps a checksum of the whole file under the name of the record. Such a file is refused.
package treefile
