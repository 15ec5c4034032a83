package api

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/gateway/admin/apitypes"
)

func TestSearchFieldIsAConditionOrText(t *testing.T) {
	t.Parallel()
	want := map[string]apitypes.Selection{`"a=1&b=2"`: {Find: "a=1&b=2"}}
	for _, text := range []string{"größe=k2", "order id=7", "@id=k3", "attribute:tenant=acme", "token=YQ=="} {
		want[text] = apitypes.Selection{Where: []string{text}}
	}
	for _, text := range []string{"4321", `"order"`, `"`, "YWI=", "YQ==", "=7", `id="3"`, `"q":"a=b"`, "https://example.com/?a=b"} {
		want[text] = apitypes.Selection{Find: text}
	}

	for text, selection := range want {
		selection.Search = text
		if diff := cmp.Diff(&selection, resolveSearch(apitypes.Selection{Search: text})); diff != "" {
			t.Errorf("the search %q differs (-want +got):\n%s", text, diff)
		}
	}
}
