//go:build external

package model

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestModel checks a small instance of the protocol's model with Spin. The planted faults show that the check can fail.
func TestModel(t *testing.T) {
	const holds, fails = "errors: 0", "assertion violated"
	type variant struct {
		name    string
		defines string
		want    string
	}
	variants := []variant{
		{"Protocol", "-DBUG=0", holds},
		{"WholeMigrationIsReachable", "-DBUG=0 -DWITNESS", fails},
		{"SendDuringARollback", "-DBUG=12", fails},
	}
	for bug := 1; bug <= 11; bug++ {
		variants = append(variants, variant{fmt.Sprint("PlantedFault", bug), fmt.Sprint("-DBUG=", bug), fails})
	}

	model, err := filepath.Abs("../../../engine/upstream/migration.pml")
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range variants {
		t.Run(v.name, func(t *testing.T) {
			script := "spin -DN=2 " + v.defines + ` -a "$0" && cc -w -DSAFETY -o pan pan.c && ./pan -w23 -m100000`
			cmd := exec.CommandContext(t.Context(), "sh", "-c", script, model)
			cmd.Dir = t.TempDir()
			out, err := cmd.CombinedOutput()

			report := string(out)
			isPartial := strings.Contains(report, "depth too small") || strings.Contains(report, "Search not completed")
			if err != nil || !strings.Contains(report, v.want) || v.want == holds && isPartial {
				t.Errorf("got %v, want %q in\n%s", err, v.want, report)
			}
		})
	}
}
