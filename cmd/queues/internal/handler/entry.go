package handler

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

var (
	javaScript = []string{".js", ".mjs", ".cjs"}
	typeScript = []string{".ts", ".mts", ".cts"}

	// extensions lists the file extensions that each runtime tries, in order. The order for Node matches
	// Lambda's.
	extensions = map[string][]string{
		"":        slices.Concat(javaScript, typeScript, []string{".py"}),
		"node":    slices.Concat(javaScript, typeScript),
		"esbuild": slices.Concat(typeScript, javaScript),
		"python":  {".py"},
	}
)

// entry is the file and export that a handler name refers to.
type entry struct {
	// file is relative to the program's directory.
	file string
	// export has dots if it is nested.
	export string
}

// findEntry resolves the handler name to the first candidate whose file exists, or returns a [*LoadError].
func (p Program) findEntry() (entry, error) {
	dir, name := path.Split(filepath.ToSlash(p.Handler))
	parts := strings.Split(name, ".")
	if len(parts) < 2 || slices.Contains(parts, "") {
		return entry{}, loadError("%q is not a handler: write FILE.EXPORT, such as index.handler", p.Handler)
	}

	var tried []string
	for _, extension := range extensions[p.Runtime] {
		for _, e := range candidateEntries(dir, parts, extension) {
			if !isFile(filepath.Join(p.Dir, e.file)) {
				tried = append(tried, e.file)
				continue
			}
			if "."+e.export == extension {
				return entry{}, loadError("%s is a file: name its function instead, such as %s.handler", p.Handler, strings.TrimSuffix(p.Handler, extension))
			}
			return e, nil
		}
	}

	return entry{}, loadError("found no file for the handler %s in %s: looked for %s", p.Handler, p.Dir, strings.Join(tried, ", "))
}

// candidateEntries returns the possible locations of a handler such as a.b.c. In Python that is function c of
// module a/b. In Node it is export b.c of file a, or export c of file a.b.
func candidateEntries(dir string, parts []string, extension string) (all []entry) {
	last := len(parts) - 1
	if extension == ".py" {
		module := dir + strings.Join(parts[:last], "/")
		return []entry{{file: module + ".py", export: parts[last]}, {file: module + "/__init__.py", export: parts[last]}}
	}
	for i := 1; i <= last; i++ {
		all = append(all, entry{file: dir + strings.Join(parts[:i], ".") + extension, export: strings.Join(parts[i:], ".")})
	}
	return all
}

// findPython returns the path of the Python interpreter. It tries the active virtual environment, then the
// project's nearest virtual environment, then PATH.
func findPython(dir string) (string, error) {
	var environments []string
	if active := os.Getenv("VIRTUAL_ENV"); active != "" {
		environments = append(environments, active)
	}
	for _, parent := range projectDirectories(dir) {
		environments = append(environments, filepath.Join(parent, ".venv"), filepath.Join(parent, "venv"))
	}

	var candidates []string
	for _, environment := range environments {
		candidates = append(candidates, filepath.Join(environment, "bin", "python"), filepath.Join(environment, "Scripts", "python.exe"))
	}
	names := []string{"python3", "python"}
	if runtime.GOOS == "windows" {
		names = []string{"python", "py"} // its python3 is usually only a link to Microsoft's store
	}

	for _, name := range append(candidates, names...) {
		if python, err := exec.LookPath(name); err == nil {
			return python, nil
		}
	}
	return "", loadError("the handler needs python3, which is not in PATH: install Python 3.9 or newer, or activate a virtual environment")
}

// projectDirectories returns a directory and its parents up to the working directory. It goes no higher,
// because a shared directory such as /tmp may contain another user's executables.
func projectDirectories(dir string) []string {
	dirs := []string{dir}
	current, err := os.Getwd()
	if err != nil {
		return dirs
	}

	below, err := filepath.Rel(current, dir)
	if err != nil || !filepath.IsLocal(below) {
		return dirs
	}

	for below != "." {
		below = filepath.Dir(below)
		dirs = append(dirs, filepath.Join(current, below))
	}
	return dirs
}
