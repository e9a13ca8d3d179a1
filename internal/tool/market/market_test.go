package market

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

const source = "DIALECT 1;\n"

// lyingServer reports the sale s1 for every query, whatever its rows prove. The script market.txtar of the command has a real server.
type lyingServer struct {
	Ledger
	rows  map[string]row // by table
	calls []string
}

func (s *lyingServer) Account() objectstore.Account { return "me" }

func (s *lyingServer) Query(context.Context, string) ([][]any, error) { return [][]any{{"s1"}}, nil }

func (s *lyingServer) ProvenRow(_ context.Context, table, _ string) (map[string]any, error) {
	return s.rows[table], nil
}

func (s *lyingServer) Call(_ context.Context, _, action string, _ map[string]any) ([][]any, error) {
	s.calls = append(s.calls, action)
	return nil, nil
}

func keyOf(seed byte) crypto.Signer {
	return ed25519.NewKeyFromSeed(slices.Repeat([]byte{seed}, ed25519.SeedSize))
}

func marketWith(sale row) (*Market, *lyingServer) {
	server := &lyingServer{rows: map[string]row{
		"market.offer":     {"seller": "me"},
		"market.software":  {"code": codeOf(source).String()},
		"market.sale":      sale,
		"market.recipient": {"public_key": keys.PublicLine(keyOf(1), "")},
	}}
	return &Market{ledger: server, name: "market"}, server
}

func TestOnlyProvenOrdersAreDelivered(t *testing.T) {
	for name, test := range map[string]struct {
		sale row
		want []string
	}{
		"open":             {row{"offer": "till", "state": ordered}, []string{"deliver_software"}},
		"invented":         {nil, nil},
		"of another offer": {row{"offer": "cheap", "state": ordered}, nil},
		"refunded":         {row{"offer": "till", "state": refunded}, nil},
	} {
		m, server := marketWith(test.sale)
		_, err := m.Deliver(t.Context(), "till", source)
		if err != nil || !slices.Equal(server.calls, test.want) {
			t.Errorf("%s: calls %v, error %v", name, server.calls, err)
		}
	}
}

func TestOnlyAWrongParcelLeadsToAComplaint(t *testing.T) {
	for name, test := range map[string]struct {
		parcel string // empty: the server withholds it
		key    crypto.Signer
		code   string
		want   []string
	}{
		"other source": {"DIALECT 2;\n", keyOf(1), fault.WrongDelivery, []string{"complain"}},
		"withheld":     {"", keyOf(1), fault.InvalidProof, nil},
		"other key":    {source, keyOf(2), fault.CannotDecrypt, nil},
	} {
		m, server := marketWith(nil)
		if test.parcel != "" {
			data, err := agefile.Encrypt([]byte(test.parcel), []string{keys.PublicLine(keyOf(1), "")})
			if err != nil {
				t.Fatal(err)
			}
			server.rows["market.parcel"] = row{"data": data}
		}
		got, err := m.Receive(t.Context(), Sale{ID: "s1", offer: Offer{Code: codeOf(source)}, state: delivered}, test.key)
		if got != "" || !fault.Is(err, test.code) || !slices.Equal(server.calls, test.want) {
			t.Errorf("%s: source %q, calls %v, error %v", name, got, server.calls, err)
		}
	}
}

func TestAKeyThatCannotDecryptPaysNothing(t *testing.T) {
	m, server := marketWith(nil)
	inAgent := struct{ crypto.Signer }{keyOf(1)}
	_, err := m.Order(t.Context(), Offer{Price: 1}, inAgent)
	if !fault.Is(err, fault.CannotDecrypt) || len(server.calls) > 0 {
		t.Errorf("calls %v, error %v", server.calls, err)
	}
}
