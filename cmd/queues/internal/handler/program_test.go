package handler

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func write(t *testing.T, folder, name, text string) {
	t.Helper()
	path := filepath.Join(folder, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o700)); err != nil {
		t.Fatal(err)
	}
}

func TestHandlerIsFoundByItsFile(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	for name := range strings.FieldsSeq("both.js both.ts both.py src/app.mjs orders.worker.cts shop/orders.py jobs/__init__.py") {
		write(t, folder, name, "")
	}
	for _, c := range []struct {
		handler string
		runtime string
		want    string
	}{
		{"both.handler", "", "{both.js handler}"},
		{"both.handler", "esbuild", "{both.ts handler}"},
		{"both.handler", "python", "{both.py handler}"},
		{"src/app.jobs.run", "", "{src/app.mjs jobs.run}"},
		{"orders.worker.handler", "node", "{orders.worker.cts handler}"},
		{"shop.orders.handler", "", "{shop/orders.py handler}"},
		{"shop/orders.handler", "", "{shop/orders.py handler}"},
		{"jobs.handler", "", "{jobs/__init__.py handler}"},
		{"src/app.handler", "python", "looked for src/app.py, src/app/__init__.py"},
		{"src/app.mjs", "", "such as src/app.handler"},
		{"both", "", "write FILE.EXPORT"},
	} {
		found, err := Program{Handler: c.handler, Runtime: c.runtime, Dir: folder}.findEntry()
		if got := fmt.Sprint(found, err); !strings.Contains(got, c.want) {
			t.Errorf("findEntry() for %s with the runtime %q = %s, want %s", c.handler, c.runtime, got, c.want)
		}
	}
}

func TestMissingFileOrInterpreterIsLoadError(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("PATH", folder)
	t.Setenv("VIRTUAL_ENV", "")
	write(t, folder, "index.js", "")
	write(t, folder, "app.py", "")
	for want, p := range map[string]Program{
		"install Node.js":           {Handler: "index.handler", Dir: folder},
		"install Python":            {Handler: "app.handler", Dir: folder},
		"found no file":             {Handler: "other.handler", Dir: folder},
		"cannot find the directory": {Handler: "index.handler", Dir: filepath.Join(folder, "gone")},
		"write --handler":           {Command: []string{"index.handler"}, Dir: folder},
		"cannot be started":         {Command: []string{"absent"}, Dir: folder},
	} {
		if err, ok := errors.AsType[*LoadError](p.Check()); !ok || !strings.Contains(err.Text, want) {
			t.Errorf("%+v.Check() = %v, want a LoadError with %q", p, p.Check(), want)
		}
	}
}

func TestPythonOfAVirtualEnvironmentComesFirst(t *testing.T) {
	root := t.TempDir()
	t.Setenv("PATH", filepath.Join(root, "bin"))
	t.Setenv("VIRTUAL_ENV", filepath.Join(root, "active"))
	write(t, root, "project/src/app.py", "")
	write(t, root, ".venv/bin/python", "") // above the current folder, so it may be a stranger's
	t.Chdir(filepath.Join(root, "project"))
	for _, name := range []string{"bin/python3", "project/.venv/bin/python", "project/src/venv/bin/python", "active/bin/python"} {
		write(t, root, name, "")
		if got, err := findPython(filepath.Join(root, "project", "src")); got != filepath.Join(root, name) {
			t.Errorf("findPython() = %s, %v; want %s", got, err, name)
		}
	}
}

func TestRuntimeIsPrivateAndRemoved(t *testing.T) {
	folder := t.TempDir()
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	t.Setenv("PATH", folder)
	write(t, folder, "index.js", "")
	write(t, folder, "node", "#!/bin/sh\ntest -f \"$2\" && echo \"$_HANDLER in $3\" >\"${2%/*}/../load-error\"\n")

	var output bytes.Buffer
	p, err := Program{Handler: "index.handler", Dir: folder}.Start(nil, &output)
	if err != nil {
		t.Fatal(err)
	}

	if info, err := os.Stat(p.temp); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("Stat of the runtime's directory = %v, %v; want the mode 0700", info, err)
	}
	if err, ok := errors.AsType[*LoadError](p.Wait()); !ok || err.Text != "index.handler in index.js" {
		t.Errorf("Wait() = %v with the output %q, want the LoadError \"index.handler in index.js\"", err, &output)
	}
	if left, _ := os.ReadDir(temp); len(left) > 0 {
		t.Errorf("after Wait, TMPDIR contains %v, want nothing", left)
	}
}
