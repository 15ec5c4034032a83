package procgroup_test

import (
	"io"
	"os"
	"os/exec"
	"testing"
	"time"

	"queues/cmd/queues/internal/procgroup"
)

// stubborn ignores SIGTERM, and has a child of its own. Both hold the output open.
var stubborn = []string{"sh", "-c", "trap '' TERM; sleep 100 & echo; wait"}

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "be-a-parent" {
		if p, err := procgroup.Start("", stubborn, nil, os.Stdout); err == nil {
			p.Exit()
		}
		return
	}
	os.Exit(m.Run())
}

func TestNothingIsLeftBehind(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(out *os.File) (end func(), err error){
		"Stop": func(out *os.File) (func(), error) {
			p, err := procgroup.Start("", stubborn, nil, out)
			return func() { p.Stop(time.Millisecond) }, err
		},
		"Exit": func(out *os.File) (func(), error) {
			p, err := procgroup.Start("", []string{"sh", "-c", "sleep 100 & echo"}, nil, out)
			return func() { p.Exit() }, err
		},
		"ParentIsKilled": func(out *os.File) (func(), error) {
			parent := exec.Command(os.Args[0], "be-a-parent")
			parent.Stdout = out
			return func() {
				parent.Process.Kill()
				parent.Wait()
			}, parent.Start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, w, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer r.Close()
			end, err := start(w)
			w.Close()
			if err != nil {
				t.Fatal(err)
			}
			r.SetReadDeadline(time.Now().Add(time.Minute))
			if _, err := r.Read(make([]byte, 1)); err != nil {
				t.Fatal(err)
			}
			end()
			if _, err := io.ReadAll(r); err != nil {
				t.Errorf("a process still has the output: %v", err)
			}
		})
	}
}
