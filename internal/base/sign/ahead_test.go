package sign

import "testing"

func TestAheadProvesOnlyValidSignatures(t *testing.T) {
	key := testKey(9)
	account := must[Descriptor](t)(KeyDescriptor(public(key)))
	ledger := [32]byte{'a', 'h', 'e', 'a', 'd'}
	const forged = 3

	var ahead Ahead
	var signatures []Signature
	for i := range byte(2 * leastAhead) {
		s := must[Signature](t)(Sign(key, PurposeBlock, ledger, [32]byte{i}))
		if i == forged {
			s.Bytes[40] ^= 1
		}
		signatures = append(signatures, s)
		ahead.AddSeal(must[[]byte](t)(SealBytes(account, s)), PurposeBlock, ledger, [32]byte{i})
	}
	ahead.AddSeal([]byte("no seal"), PurposeBlock, ledger, [32]byte{})
	ahead.Verify()

	for i, s := range signatures {
		hash, isValid := [32]byte{byte(i)}, i != forged
		var batch Batch
		batch.Add(s, PurposeBlock, ledger, hash)
		if (batchItem{s, Message(PurposeBlock, ledger, hash)}).isProven() != isValid {
			t.Errorf("signature %d: proven is not %v", i, isValid)
		}
		if (Verify(s, PurposeBlock, ledger, hash) == nil) != isValid || (batch.Verify() == nil) != isValid {
			t.Errorf("signature %d: valid is not %v", i, isValid)
		}
		if Verify(s, PurposeTransaction, ledger, hash) == nil {
			t.Errorf("signature %d is valid for another purpose", i)
		}
	}
}
