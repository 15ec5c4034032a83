package importer

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/compat/queuefile"
	"queues/compat/queuefile/importer/elasticmq"
	"queues/compat/queuefile/importer/localstack"
	"queues/engine/configfile"
)

var update = flag.Bool("update", false, "write the golden files")

func options() Options {
	return Options{LookupEnv: func(name string) (string, bool) {
		value, ok := map[string]string{"API_PORT": "7000", "STAGE": "qa"}[name]
		return value, ok
	}}
}

func samples(t testing.TB) []string {
	paths, err := filepath.Glob("testdata/*/*")
	if len(paths) == 0 {
		t.Fatalf("no samples: %v", err)
	}
	return slices.DeleteFunc(paths, func(p string) bool { return filepath.Ext(p) == ".golden" || filepath.Ext(p) == ".inc" })
}

// inMemory converts a source that can include no file but itself.
func inMemory(name, source string) (Result, error) {
	d := options().draft()
	d.ReadFile = func(path string) ([]byte, error) {
		if path != name {
			return nil, fs.ErrNotExist
		}
		return []byte(source), nil
	}
	return convert(d, name, []byte(source), nil)
}

func TestGolden(t *testing.T) {
	for _, path := range samples(t) {
		t.Run(path, func(t *testing.T) {
			file, notes, err := Load(path, options())
			got := fmt.Sprintf("-- errors\n%v\n", err)
			if err == nil {
				data, _ := queuefile.Marshal(file)
				got = string(data)
			}
			if len(notes) > 0 {
				got += fmt.Sprintf("-- notes\n%v\n", configfile.Problems(notes))
			}
			got = strings.ReplaceAll(got, filepath.Dir(path)+"/", "")
			if *update {
				os.WriteFile(path+".golden", []byte(got), 0o644)
			}
			want, _ := os.ReadFile(path + ".golden")
			if diff := cmp.Diff(string(want), got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestElasticMQServerSettings(t *testing.T) {
	r, err := Read("testdata/elasticmq/shop.conf", options())
	if err != nil {
		t.Fatal(err)
	}
	r.Server.Notes = nil
	want := &elasticmq.Server{
		Protocol: "https", Host: "*", Port: 7000, ContextPath: "mq", BindHost: "0.0.0.0", BindPort: 7000, StatsPort: 9325,
		Account: "001122334455", Region: "eu-north-1",
	}
	if diff := cmp.Diff(want, r.Server); diff != "" {
		t.Error(diff)
	}
}

func TestScriptsAreNotRun(t *testing.T) {
	dir := t.TempDir()
	script := strings.ReplaceAll("touch D/a; echo >D/b; x=$(touch D/c); cat <(touch D/d); eval 'touch D/e'; rm D/init.sh", "D", dir)
	os.WriteFile(dir+"/init.sh", []byte(script), 0o700)
	_, notes, err := Load(dir, options())
	left, _ := filepath.Glob(dir + "/*")
	if err != nil || len(notes) == 0 || !slices.Equal(left, []string{dir + "/init.sh"}) {
		t.Errorf("files %v, notes %v, error %v", left, notes, err)
	}
}

func TestEmptyFolderHasNoQueues(t *testing.T) {
	if file, _, err := Load(t.TempDir(), options()); err != nil || len(file.Queues) != 0 {
		t.Errorf("file %v, error %v", file, err)
	}
}

func TestBrokenAndEndlessSources(t *testing.T) {
	const limit = "too much to read"
	for _, c := range []struct{ name, source, want string }{
		{"cut.conf", "queues {\n a {", "cut.conf:2: not valid HOCON"},
		{"quote.conf", "a = 1\nb = \"x\nc = 2\nd = 3", "quote.conf:2: not valid HOCON"},
		{"list.conf", "a = [=", "expected a value"},
		{"cycle.conf", "a = ${b}\nb = ${a}\nqueues = ${a}", "has no value"},
		{"self.conf", "include \"self.conf\"\ninclude \"self.conf\"", limit},
		{"deep.conf", strings.Repeat("a {", 1000), limit},
		{"cut.sh", "true\nfor a in b; do", "cut.sh:2: not a valid shell script"},
		{"fork.sh", "f() { f | f & }; f", limit},
		{"self.sh", ". self.sh", limit},
		{"double.sh", "a=x; for i in {1..99}; do a=$a$a; done", limit},
		{"seq.sh", "seq 99999999999", limit},
		{"deep.sh", strings.Repeat("(", 250000), "nests too deeply"},
		{"large.sh", strings.Repeat("(", 1<<20), "larger than"},
		{"cut.yaml", "Resources:\n  A: [", "cut.yaml:"},
		{"alias.yaml", "Resources: &a [*a, *a]", limit},
		{"self.yaml", "Resources: {A: {Type: 'AWS::SQS::Queue', Properties: {QueueName: !Ref A}}}", limit},
		{"own.yaml", "queues:\n  a: {tgas: {}}", "own.yaml:2:7:"},
	} {
		if _, err := inMemory(c.name, c.source); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}

// FuzzImport checks that each source yields an error or a file that the server accepts.
func FuzzImport(f *testing.F) {
	extensions := []string{".conf", ".yaml", ".json", ".sh"}
	for _, path := range samples(f) {
		if data, err := os.ReadFile(path); err == nil {
			f.Add(uint8(slices.Index(extensions, filepath.Ext(path))), string(data))
		}
	}
	f.Fuzz(func(t *testing.T, kind uint8, source string) {
		name := "a" + extensions[int(kind)%len(extensions)]
		if composeMark.MatchString(source) { // stop before its mounts, which would be read from the disk
			localstack.ReadCompose(options().draft(), name, []byte(source))
			return
		}
		r, err := inMemory(name, source)
		if err != nil {
			if err.Error() == "" {
				t.Fatalf("error %q", err)
			}
			return
		}
		data, err := queuefile.Marshal(r.File)
		if err == nil {
			_, err = queuefile.Parse(name, data)
		}
		if err != nil {
			t.Fatal(err)
		}
	})
}

func TestRegionVariableOverridesConfigure(t *testing.T) {
	const script = "aws configure set region eu-central-1; awslocal sqs create-queue --queue-name a"
	for variable, want := range map[string]string{"": "eu-central-1", "eu-west-1": "eu-west-1"} {
		t.Setenv("AWS_DEFAULT_REGION", variable)
		r, err := convert(Options{}.draft(), "init.sh", []byte(script), nil)
		if err != nil || r.File.Region != want {
			t.Errorf("with %q: got %+v, %v, want region %s", variable, r.File, err, want)
		}
	}
}
