// Package account checks the result of a merge before it is signed. It reads facts, and knows nothing of how the result was planned.
//
// [Check] works in three stages:
//
//  1. It compares the change lists of the source with those of the session. A change that is the same on both needs no more work.
//  2. It follows each remaining row through the source, the target and the session, and notes where the result departs from a [Law].
//  3. It looks for an excuse for each departure. The list is in excuses.go. A departure without one is a [Violation].
//
// A false alarm is worse than a miss. So a row whose identity or values are unknown is never a violation.
package account
