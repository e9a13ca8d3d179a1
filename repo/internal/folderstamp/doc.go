// Package folderstamp recognises a repository that was copied, or restored from a file backup. Such a folder may lack blocks that its
// producer has signed since, or votes of its validator.
//
// The store's directory holds a file, the stamp, and a record of the stamp's name and identity. A program that copies files cannot give
// the copy that identity, and nothing that is done to the original changes it: not a new owner, mode, time, label, link, path or device
// number. The stamp is replaced when the folder signs, so the record of a backup that is restored over the existing files names a stamp
// that no longer exists.
//
//	db/PLACE       the record: the stamp's name, the inode numbers of db and of the stamp, and the stamp's time of creation
//	db/PLACE-…     the stamp; it is empty, or has its own file handle (see identity)
//	votes/         binds a validator's saved votes to this folder, and is deleted when the stamp shows a copy (votes.go)
//
// Call [Stamp.Check] after opening the store, and [Stamp.Renew] before signing. A restored folder gets the marks of a clone (see package
// marks), and the same rules apply to it. A folder without a record was last written by a version without stamps, so its producer is trusted.
//
// A cache that must not come from elsewhere has a file of its own with such an identity: see [MarkCache].
package folderstamp
