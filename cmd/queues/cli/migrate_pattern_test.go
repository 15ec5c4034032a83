package cli

import "testing"

func TestUnknownMigrateCommandIsNotTakenForAName(t *testing.T) {
	wantExit(t, exitUsage, `did you mean "migrate return"`, "migrate", "rollback")
}
