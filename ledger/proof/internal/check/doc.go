// Package check has the checks of a proof that need neither Pebble nor SQLite: all those of a short proof, and those that a full
// proof shares with it. The packages proof and short are its public fronts.
//
// A [Head] is checked in two steps. [SignedHead.Verify] uses only the file. [Head.Judge] then asks whether the signatures still count
// at the newest directory that the verifier has.
package check
