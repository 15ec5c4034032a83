package system_test

import (
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/windows"

	"queues/engine/base/system"
)

// openToAll reports whether a file's ACL has an entry for everybody.
func openToAll(t *testing.T, path string) bool {
	t.Helper()
	descriptor, err := windows.GetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	check(t, err)
	return strings.Contains(descriptor.String(), ";WD)")
}

func TestRestrictAndCopyACL(t *testing.T) {
	t.Parallel()
	shared := open(t, filepath.Join(t.TempDir(), "shared")).Name()
	path := open(t, filepath.Join(t.TempDir(), "keys")).Name()
	descriptor, err := windows.SecurityDescriptorFromString("D:(A;;FA;;;WD)")
	check(t, err)
	acl, _, err := descriptor.DACL()
	check(t, err)
	check(t, windows.SetNamedSecurityInfo(shared, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION, nil, nil, acl, nil))

	for range 2 { // from whatever a new file has, and from an open ACL
		check(t, system.Restrict(path))
		if openToAll(t, path) {
			t.Error("after Restrict everybody has access")
		}
		check(t, system.CopyACL(shared, path))
		if !openToAll(t, path) {
			t.Error("CopyACL has lost the entry for everybody")
		}
	}
}
