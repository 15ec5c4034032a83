package server

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"

	"queues/cmd/queues/dev/image"
	"queues/cmd/queues/dev/project"
	"queues/gateway/awsapi"
)

// applyEmulatorSettings reads the files and environment variables of the emulator that --like names, and
// applies the settings that no flag overrides. It returns a warning for each setting that it cannot apply.
// Call it before withDefaults.
func (c *Config) applyEmulatorSettings() (warnings []string, err error) {
	if c.Like == "" && c.inImage() {
		c.detectReplacedServer()
	}
	c.parseLike()
	if c.Like == "" {
		c.adoptRegion()
		return nil, nil
	}
	if c.Like == awsapi.LocalStack {
		c.adoptLocalStack(os.Getenv)
		return c.emulated.warnings, c.checkHooks()
	}
	c.findElasticMQConfiguration()
	r := project.Result{}
	if c.hasConfigFile() {
		if r, err = c.withDefaults().readSource(); err != nil {
			return nil, fmt.Errorf("%s: %w", c.sourceFlag(), err)
		}
	}
	if r.Server != nil {
		c.adoptElasticMQ(r.Server)
	} else if len(c.emulated.properties) > 0 {
		c.emulated.warn("the -D options are not used because %s is not an ElasticMQ configuration", c.sourceFlag())
	}
	if r.File == nil {
		return c.emulated.warnings, nil
	}
	setDefault(&c.Region, r.File.Region)
	setDefault(&c.Account, r.File.Account)
	reached := len(r.File.Namespaces) == 0 && c.Region == cmp.Or(r.File.Region, c.Region) && c.Account == cmp.Or(r.File.Account, c.Account)
	return c.emulated.warnings, require(reached, "--like elasticmq serves one region and account, and %s has queues in another: drop --region and --account, or change the file", c.ConfigFile)
}

// checkHooks returns an error if init hooks are mounted outside the development image, where they cannot run.
func (c *Config) checkHooks() error {
	hook := image.FirstHook(c.LikeRoot)
	return require(hook == "" || c.inImage(), "%s: init scripts run only in the development image. %s", hook, project.ImageChange)
}

// adoptRegion defaults a development server's region to the region in its configuration file, so that the
// banner, the console and the commands show the file's queues.
func (c *Config) adoptRegion() {
	if !c.Dev || c.Region != "" || !c.hasConfigFile() {
		return
	}
	r, err := c.withDefaults().readSource()
	if err == nil { // openSource reports it
		c.Region = r.File.Region
	}
}

// exists reports whether a path exists in the container. A path that we may not read counts too,
// so that the error is reported.
func (c *Config) exists(path string) bool {
	_, err := os.Stat(filepath.Join(c.LikeRoot, path))
	return path != "" && !errors.Is(err, fs.ErrNotExist)
}

// adoptFiles uses the first existing path as the configuration file, unless --config is set. It warns
// about the paths that exist but are not used.
func (c *Config) adoptFiles(paths ...string) {
	for _, path := range paths {
		if !c.exists(path) {
			continue
		}
		path = filepath.Join(c.LikeRoot, path)
		if c.ConfigFile == "" {
			c.ConfigFile = path
			c.Trust = true // whoever mounted the file in this container also set its environment
		} else if path != c.ConfigFile {
			c.emulated.warn("%s is not read, because the queues come from %s", path, c.ConfigFile)
		}
	}
}

// adoptPort sets the API port, unless --listen already specifies a port.
func (c *Config) adoptPort(port string) {
	if host := cmp.Or(c.Listen, "127.0.0.1"); net.ParseIP(host) != nil {
		c.Listen = net.JoinHostPort(host, port)
	}
}

// adoptBindHosts restricts the image to loopback if the replaced server listened only there, which
// matters on the host's network. No setting of the replaced server widens the listen address.
func (c *Config) adoptBindHosts(hosts ...string) {
	isExposed := slices.ContainsFunc(hosts, func(host string) bool { return !isLoopback(host) })
	if !c.inImage() || isExposed || !net.ParseIP(c.Listen).IsUnspecified() {
		return
	}
	c.Listen = "127.0.0.1"
	c.Admin = Reachable(c.Admin, c.Listen)
}

// adoptExternalAddress makes generated URLs use the address from the replaced emulator's settings, unless
// --public-url is set. It ignores localhost and IP addresses, because the address that the client used
// also works from other containers. An invalid address causes a warning.
func (c *Config) adoptExternalAddress(a awsapi.ExternalAddress) {
	if c.PublicURL != "" || a.Host == "" || isLoopback(a.Host) || net.ParseIP(a.Host) != nil {
		return
	}
	if !isOrigin(cmp.Or(a.Scheme, "http") + "://" + a.Host + ":" + cmp.Or(a.Port, defaultPort)) {
		c.emulated.warn("the host %q is not used in URLs because its name, port or scheme is not valid", a.Host)
		return
	}
	c.emulated.external = a
}
