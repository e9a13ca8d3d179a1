// Package backup writes a whole host to one stream, and restores a host from it. docs/formats/host-backup.md specifies the bytes.
//
//	report, err := backup.Write(ctx, file, folder)
//	report, err = backup.Restore(ctx, file, dir, verify)
//
// A backup has a snapshot of each ledger's database, the contents of its files, and all other files of the host and its ledgers except
// caches. So a file that a later version adds is backed up without a change here.
//
// # Invariants
//
//   - Each ledger is consistent in itself, and has every write that was acknowledged before Write began.
//   - A ledger that cannot be read is named in the report and in the backup, and stops no other.
//   - The position of a hook is never ahead of its ledger, so a restored hook skips no event.
//   - Restore writes only inside its folder. No host starts there until the whole stream has matched its checksum.
//   - Memory does not grow with the host: only one record is held at a time.
package backup
