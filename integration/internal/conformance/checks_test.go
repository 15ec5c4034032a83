package conformance

import (
	"fmt"
	"testing"
)

func TestRemoteDiffKeepsValuesWhole(t *testing.T) {
	*remoteFlag = true
	defer func() { *remoteFlag = false }()
	const (
		role    = "arn:aws:iam::111111111111:role/AWSReservedSSO_AdministratorAccess_0a1b"
		session = "arn:aws:sts::111111111111:assumed-role/AWSReservedSSO_AdministratorAccess_0a1b/someone"
	)

	err := Diff("the attributes", Attributes{"Owner": "a", "Principal": role}, Attributes{"Owner": "a", "Principal": session, "Raw": "true"})

	want := `the attributes (-want +got):
{map[string]string}["Principal"]:
- "` + session + `"
+ "` + role + `"
{map[string]string}["Raw"]:
- "true"
+ (absent)
`
	if got := fmt.Sprint(err); got != want {
		t.Errorf("Diff() = %s, want %s", got, want)
	}
}
