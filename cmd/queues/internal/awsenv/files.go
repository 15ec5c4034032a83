package awsenv

import (
	"errors"
	"os"
	"path/filepath"
)

// emptyFile returns the path of a file without profiles, for the operating system goos. On Windows that cannot be the
// null device, because the SDK for .NET reads the home directory's files if File.Exists rejects the path.
func emptyFile(goos string) string {
	if goos != "windows" {
		return os.DevNull
	}

	path, err := saveInCache("aws-empty", "")
	if err != nil {
		return os.DevNull // still hides the profiles from the other SDKs
	}
	return path
}

// saveInCache returns the path of a file with the text in the user's cache. All tests share the file, and it outlives
// them, because a test's variables may outlive its server.
func saveInCache(name, text string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}

	path := filepath.Join(cache, "queues", name)
	if saved, err := os.ReadFile(path); err == nil && string(saved) == text {
		return path, nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return "", err
	}

	// Rename a complete file into place, because a parallel test may be reading it.
	file, err := os.CreateTemp(filepath.Dir(path), name+"-*")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.Remove(file.Name()) }()

	_, err = file.WriteString(text)
	if err := errors.Join(err, file.Close()); err != nil {
		return "", err
	}
	return path, os.Rename(file.Name(), path)
}
