// Package contracttest runs the tests of a contract. They are in a file beside the contract:
// shop_test.sql beside shop.sql.
//
//	TEST 'two sellers on two branches keep the stock right' AS
//	  CALL add_item('tea', 400, 10);
//	  BRANCH eu;   AS bob: CALL sell('tea', 3);
//	  SWITCH main; AS eve: CALL sell('tea', 2);
//	  MERGE eu EXPECT INCLUDED 1 EXCLUDED 0;
//	  EXPECT SELECT stock FROM item = 5;
//	  AS bob: CALL set_price('tea', 1) FAILS 'AG0402';
//	END;
//
// docs/reference/testing.md describes the language.
//
//	report := contracttest.Run(ctx, os.DirFS("contracts"), "shop_test.sql", contracttest.Options{})
//	for _, t := range report.Tests { … t.Name, t.Err … }
//
// # How it runs
//
// Each file gets its own ledger in memory ([repo.InMemory]), where @owner deploys the contract. A
// file with many tests gets several equal ledgers, up to one per processor. Each test begins on new
// branches at the same block, so tests do not affect each other. Nothing is simulated: calls are
// signed transactions in signed blocks, and a merge is a real merge.
//
// # Invariants
//
//   - A test gives the same result every time: clock, keys, salts and blinds derive from the file
//     and the test's name, and the result does not depend on the other tests.
//   - Tests read only files of the given folder and write nothing.
//   - A file is parsed completely before any of its tests run.
package contracttest
