package terminal_test

import (
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/cmd/queues/cli/internal/terminal"
)

func TestSharedLabelsEveryLine(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	shared := terminal.NewShared(&out)
	shared.Align([]string{"a", "long"})
	a := shared.Labelled("a")
	io.WriteString(a, "one\ntw")
	io.WriteString(a, "o\nthr")
	io.WriteString(shared.Labelled("long"), "other\n")
	io.WriteString(a, "ee\n")
	if got, want := out.String(), "a    | one\na    | two\na    | thr\nlong | other\na    | ee\n"; got != want {
		t.Errorf("the labelled writers printed %q, want %q", got, want)
	}
}

func TestSharedShortensLabelsThatStayDistinct(t *testing.T) {
	t.Parallel()
	want := map[string]string{
		"short": "short",
		"order-service-production-eu-sendInvoice": "order-…on-eu-sendInvoice",
		"shop-dev-createOrderQueueProcessor":      "shop-dev-createOrderQueueProcessor",
		"shop-dev-deleteOrderQueueProcessor":      "shop-dev-deleteOrderQueueProcessor",
	}
	got := terminal.NewShared(io.Discard).Align(slices.Collect(maps.Keys(want)))
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("Align() (-want +got):\n%s", diff)
	}
}
