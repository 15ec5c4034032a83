package server

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
)

// The default limits follow the machine's resources.
func TestDefaultsFitTheMachine(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		machine     machine
		budget      Size
		connections int
	}{
		"Unknown":       {machine{}, 512 << 20, 16384},
		"Plenty":        {machine{memory: 24 << 30, files: 1 << 20}, 512 << 20, 16384},
		"Container512":  {machine{memory: 512 << 20, inContainer: true, files: 1 << 20}, 220 << 20, 3925},
		"Container256":  {machine{memory: 256 << 20, inContainer: true, files: 1 << 20}, 96 << 20, 1706},
		"Container128":  {machine{memory: 128 << 20, inContainer: true, files: 1 << 20}, 38 << 20, 682},
		"TooLittle":     {machine{memory: 64 << 20, inContainer: true, files: 1 << 20}, 38 << 20, 682},
		"FewFiles":      {machine{memory: 24 << 30, files: 300}, 512 << 20, 66},
		"HardlyAnyFile": {machine{memory: 24 << 30, files: 100}, 512 << 20, 1},
	} {
		if got := test.machine.budget(); got != test.budget {
			t.Errorf("%s: --max-request-memory is %s, want %s", name, got, test.budget)
		}
		if got := test.machine.connections(); got != test.connections {
			t.Errorf("%s: --max-connections is %d, want %d", name, got, test.connections)
		}
		if m := test.machine; m.memory >= minMachineMemory && m.heap()+2*m.pageCache()+outsideHeap > m.memory {
			t.Errorf("%s: the heap, the page caches and the overhead need %d bytes, want at most %d", name, m.heap()+2*m.pageCache()+outsideHeap, m.memory)
		}
	}
}

// Settings that do not fit get a startup warning with a fix.
func TestFitToMachineWarnsAboutLowLimits(t *testing.T) {
	t.Parallel()
	small := machine{memory: 256 << 20, inContainer: true, files: 1024}
	for name, test := range map[string]struct {
		machine     machine
		config      Config
		want        string
		connections int
	}{
		"Fits":            {small, Config{MaxRequestMemory: small.budget(), MaxConnections: small.connections()}, "", small.connections()},
		"Plenty":          {machine{memory: 24 << 30, files: 1 << 20}, Config{MaxRequestMemory: 512 << 20, MaxConnections: 16384}, "", 16384},
		"AboveDefault":    {machine{memory: 24 << 30, files: 1 << 20}, Config{MaxRequestMemory: 2 << 30, MaxConnections: 1}, "", 1},
		"TooMuchMemory":   {small, Config{MaxRequestMemory: 512 << 20, MaxConnections: 1}, "--max-request-memory exceeds the available memory", 1},
		"TooLittleMemory": {machine{memory: 64 << 20, inContainer: true, files: 1024}, Config{MaxRequestMemory: 32 << 20, MaxConnections: 1}, "too little memory", 1},
		"TooManyConnections": {
			machine{memory: 24 << 30, files: 300},
			Config{MaxRequestMemory: 512 << 20, MaxConnections: 1000},
			"--max-connections is more than the limit of open files allows", 66,
		},
		"TooFewFiles": {machine{memory: 24 << 30, files: 200}, Config{MaxRequestMemory: 512 << 20, MaxConnections: 1}, "the open file limit is low", 1},
	} {
		var out bytes.Buffer
		c := test.config
		c.fitToMachine(test.machine, slog.New(slog.NewTextHandler(&out, nil)))
		if got := out.String(); !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: logged %q, want %q in it", name, got, test.want)
		}
		if c.MaxConnections != test.connections {
			t.Errorf("%s: %d connections, want %d", name, c.MaxConnections, test.connections)
		}
	}
}
