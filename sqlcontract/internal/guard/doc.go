// Package guard writes the read rules of an account into the ad-hoc statements that it signs.
//
// The engine runs signed statements on all rows. It cannot apply the rules itself, because they are those of main's present head,
// which a replay does not know. So the rules become part of the text, and a server admits the statements of a restricted account only
// if [Rules.Apply] would leave them as they are. Apply only inserts text, between the comments /*[*/ and /*]*/. Without those:
//
//	UPDATE salary SET note = :p1 WHERE amount > :p2;
//
//	UPDATE salary SET note = :p1 WHERE (id) IN (
//	  SELECT id FROM (SELECT id, amount, note FROM salary WHERE account = @caller ORDER BY id LIMIT -1 OFFSET 0) AS salary
//	  WHERE (amount > :p2));
//
// # Invariants
//
//   - No expression of the account is evaluated on a hidden cell, whatever plan SQLite chooses. So neither an error nor the gas
//     depends on what such an expression would give. Only a comparison of the whole primary key, or of a column that is visible
//     in all rows, reaches an index. No index of a hidden column decides the order of rows.
//   - A statement changes no hidden cell, and nothing that could show its signer more. Triggers have the rights of the contract.
//   - An UPDATE or DELETE chooses the rows that a query of its signer would. If it may not change one of them, it fails. So does a
//     DO UPDATE, also for a hidden row.
//   - What Apply does not understand, it refuses.
package guard
