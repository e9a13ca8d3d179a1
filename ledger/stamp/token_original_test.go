package stamp_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/testing/tsatest"
	"github.com/aergo-git/aergo-git/ledger/stamp"
)

func TestTheOriginalCertificateAttribute(t *testing.T) {
	tier.Needs(t, "openssl")
	a, other := must(tsatest.New(t.TempDir())), must(tsatest.New(t.TempDir()))
	trust := trusting(must(os.ReadFile(filepath.Join(a.Dir, "root.pem"))))
	verify := func(token []byte) stamp.Finding { return stamp.Stamp{Head: head, Token: token}.Verify(trust, nil) }
	query := must(a.OpenSSL(head.Message(), "ts -query -data input -sha256 -cert"))
	const reply = "ts -reply -section original -queryfile input -token_out"
	must(a.OpenSSL(nil, "req -x509 -days 1 -newkey rsa:2048 -nodes -extensions stamping -keyout rsa.key -out rsa.pem -CA root.pem -CAkey root.key"))

	for _, options := range []string{"", " -sha384", " -sha512 -signer rsa.pem -inkey rsa.key -chain root.pem"} {
		token := must(a.OpenSSL(query, reply+options))
		if !bytes.Contains(must(a.OpenSSL(token, "asn1parse -inform DER -in input")), []byte("id-smime-aa-signingCertificate\n")) {
			t.Fatal("openssl has used another attribute")
		}
		if f := verify(token); !f.Verified || f.Witness != tsatest.Name {
			t.Errorf("with %q the block %s", options, f)
		}
	}

	refused(t, verify(must(other.OpenSSL(query, reply))), "unknown authority")
	refused(t, verify(must(a.OpenSSL(query, reply+" -sha1"))), "not supported")
	withoutCertificate := must(a.OpenSSL(head.Message(), "ts -query -data input -sha256"))
	refused(t, verify(must(a.OpenSSL(withoutCertificate, reply))), "lacks the certificate")

	token := must(a.OpenSSL(query, reply))
	info := must(a.OpenSSL(token, "cms -verify -noverify -inform DER -in input"))
	const signAsServer = "cms -sign -cades -md sha1 -binary -nodetach -econtent_type id-smime-ct-TSTInfo -signer serving.pem -inkey serving.key -in input -outform DER"
	refused(t, verify(must(a.OpenSSL(info, signAsServer))), "key usage")

	policy, otherPolicy := []byte{6, 3, 0x2a, 3, 4}, []byte{6, 3, 0x2a, 3, 5}
	refused(t, verify(bytes.Replace(token, policy, otherPolicy, 1)), "another content")
	token[len(token)-1] ^= 1
	refused(t, verify(token), "verification failure")
}
