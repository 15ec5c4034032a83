//go:build external

package packages

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// container runs the image. Its /data and /keys outlive each command.
type container struct {
	api    string
	admin  string
	run    func(args ...string) *exec.Cmd
	health func() *exec.Cmd
}

func (c container) serve(t *testing.T, args ...string) {
	t.Helper()
	start(t, c.run(args...))
	awaitSuccess(t, c.health)
}

func (c container) test(t *testing.T) {
	t.Run("Dev", func(t *testing.T) {
		c.serve(t, "dev", "--insecure")
		send(t, c.api)
		wantContains(t, get(t, c.admin, "/"), "<script")
		wantContains(t, get(t, c.admin, "/api/queues/jobs"), ":000000000000:jobs")
	})
	t.Run("Serve", func(t *testing.T) {
		c.serve(t, "serve", "--insecure")
		wantContains(t, receive(t, c.api), "NonExistentQueue")
		send(t, c.api)
	})
	t.Run("Restarted", func(t *testing.T) {
		c.serve(t, "serve", "--insecure")
		wantContains(t, receive(t, c.api), "<Body>hello</Body>")
	})
	t.Run("Keys", func(t *testing.T) {
		succeed(t, c.run("key", "create", "root", "--keys", "/keys/keys.yaml"))
		c.serve(t, "serve", "--keys", "/keys/keys.yaml")
		wantContains(t, receive(t, c.api), "AccessDenied")
	})
}

func TestImageInChroot(t *testing.T) {
	saved := t.TempDir()
	root := t.TempDir()
	run(t, "tar", "-xf", built(t, "*-image-"+runtime.GOARCH+".tar"), "-C", saved)
	run(t, "tar", "-xf", saved+"/layer.tar", "-C", root)
	check(t, os.Chmod(root, 0o755))

	var image struct {
		Config struct {
			User        string
			Env         []string
			Entrypoint  []string
			Cmd         []string
			Healthcheck struct{ Test []string }
		}
	}
	check(t, json.Unmarshal([]byte(read(t, saved+"/config.json")), &image))
	config := image.Config

	var user syscall.Credential
	if _, err := fmt.Sscanf(config.User, "%d:%d", &user.Uid, &user.Gid); err != nil || user.Uid == 0 {
		t.Fatalf("the user is %q, want a number other than root's", config.User)
	}
	if !x509.NewCertPool().AppendCertsFromPEM([]byte(read(t, root+"/etc/ssl/certs/ca-certificates.crt"))) {
		t.Error("the image has no CA roots")
	}

	inside := func(args []string) *exec.Cmd {
		return &exec.Cmd{
			Path:        args[0],
			Args:        args,
			Dir:         "/",
			Env:         config.Env,
			SysProcAttr: &syscall.SysProcAttr{Chroot: root, Credential: &user},
		}
	}
	c := container{
		run:    func(args ...string) *exec.Cmd { return inside(slices.Concat(config.Entrypoint, args)) },
		health: func() *exec.Cmd { return inside(config.Healthcheck.Test[1:]) },
	}
	wantFailure(t, c.run(append(config.Cmd, "--dry-run")...), "--insecure")

	// A chroot shares the machine's network.
	c.api, c.admin = freeAddresses(t)
	config.Env = append(config.Env, "QUEUES_LISTEN="+c.api, "QUEUES_ADMIN="+c.admin)
	wantFailure(t, c.health(), c.admin)
	c.test(t)
}

func TestImageInPodman(t *testing.T) {
	// Not t.TempDir: podman allows its run directory only 50 characters.
	home, err := os.MkdirTemp("/tmp", "podman") //nolint:usetesting // see above
	check(t, err)
	t.Cleanup(func() { os.RemoveAll(home) })
	podman := func(args ...string) *exec.Cmd {
		own := []string{"--root", home + "/root", "--runroot", home + "/run", "--tmpdir", home + "/tmp", "--storage-driver=vfs", "--events-backend=none"}
		cmd := exec.Command("podman", append(own, args...)...)
		cmd.Env = append(os.Environ(), "DISABLE_HC_SYSTEMD=true") // the test runs the health checks
		return cmd
	}

	// slirp4netns leaves the machine's firewall alone. podman's own limits may exceed the machine's.
	options := []string{"run", "--rm", "--network=slirp4netns", "--runtime=runc", "--ulimit=nofile=4096", "--ulimit=nproc=4096"}
	// The probe does not use the image, so a broken image cannot pass for a broken podman.
	if out, err := podman(append(options, "--rootfs", install(t), "/bin/queues", "version")...).CombinedOutput(); err != nil {
		t.Skipf("podman cannot run here, so only the chroot tests the image: %v\n%s", err, out)
	}
	t.Cleanup(func() { podman("rm", "--all", "--force").Run() })
	succeed(t, podman("load", "-i", built(t, "*-image-"+runtime.GOARCH+".tar")))

	c := container{health: func() *exec.Cmd { return podman("healthcheck", "run", "server") }}
	c.api, c.admin = freeAddresses(t)
	options = append(options, "--name=server", "--read-only", "--cap-drop=ALL", "--security-opt=no-new-privileges",
		"-v", "data:/data", "-v", "keys:/keys", "-p", c.api+":9324", "-p", c.admin+":9325", "queues")
	c.run = func(args ...string) *exec.Cmd { return podman(slices.Concat(options, args)...) }
	c.test(t)

	for name, flags := range map[string][]string{
		"HealthFollowsAdmin":  {"--admin", ":7000"},
		"HealthFollowsListen": {"--admin=off", "--listen=:7000"},
		"HealthFollowsLike":   {"--admin=off", "--like", "localstack"},
	} {
		t.Run(name, func(t *testing.T) { c.serve(t, append([]string{"dev", "--insecure"}, flags...)...) })
	}
}

func TestComposeFiles(t *testing.T) {
	files, err := filepath.Glob(install(t) + "/share/doc/queues/compose/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("Glob(compose/*.yaml) = %q, %v; want at least one file", files, err)
	}
	for _, file := range files {
		wantContains(t, run(t, "docker-compose", "-f", file, "config"), "image: queues")
	}
}

// The Dockerfile's build has only the files that Docker would copy, and none of a release's tools.
func TestBuildOfTheDockerfile(t *testing.T) {
	tree := t.TempDir()
	allowed := strings.ReplaceAll(read(t, "../../.dockerignore"), "!", "")
	patterns := strings.Join(strings.Fields(allowed)[1:], " ")
	succeed(t, commandIn("../..", "sh", "-c", "cp -r --parents "+patterns+" "+tree))
	goroot := strings.TrimSpace(run(t, "go", "env", "GOROOT"))
	run(t, "env", "PATH="+goroot+"/bin:/usr/bin:/bin", "make", "-C", tree, "dist")

	wantContains(t, run(t, "chroot", tree+"/dist/root", "/queues", "version"), version(t))
	wantContains(t, read(t, tree+"/dist/root/NOTICES"), "==== The musl C library")
	wantContains(t, run(t, "ls", tree+"/dist/owned", tree+"/dist"), "data", "queues-image.tar")
}
