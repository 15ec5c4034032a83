package server

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"queues/compat/queuefile/importer"
	"queues/gateway/awsapi"
)

// likePaths are where the images of other servers expect their files, newest first.
var likePaths = map[awsapi.Like][]string{
	awsapi.LocalStack: {"/etc/localstack/init/ready.d", "/docker-entrypoint-initaws.d"},
	awsapi.ElasticMQ:  {"/opt/elasticmq.conf"},
}

// adoptFiles finds the files of the server that --like names, and takes from them the
// settings that no flag gives. It must come before withDefaults.
func (c *Config) adoptFiles() error {
	for _, path := range likePaths[c.Like] {
		path = filepath.Join(c.LikeRoot, path)
		// A path that we may not read counts too: that must stop the start.
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			set(&c.Queues, path)
		}
	}
	if c.Like != awsapi.ElasticMQ || c.Queues == "" {
		return nil
	}
	usual := c.withDefaults()
	r, err := importer.Read(c.Queues, importer.Options{Account: usual.Account, Region: usual.Region})
	if err != nil {
		return fmt.Errorf("--queues: %w", err)
	}
	host := cmp.Or(c.Listen, "127.0.0.1")
	if r.Server != nil && r.Server.BindPort != 0 && net.ParseIP(host) != nil {
		c.Listen = net.JoinHostPort(host, strconv.Itoa(r.Server.BindPort))
	}
	set(&c.Region, r.File.Region)
	set(&c.Account, r.File.Account)
	reached := len(r.File.Namespaces) == 0 && c.Region == cmp.Or(r.File.Region, c.Region) && c.Account == cmp.Or(r.File.Account, c.Account)
	return require(reached, "--like elasticmq serves one region and account, and %s has queues in another: drop --region and --account, or change the file", c.Queues)
}

// initScripts returns the names of the shell scripts that --queues reads.
func (c *Config) initScripts() []string {
	if c.Like != awsapi.LocalStack || c.Queues == "" {
		return nil
	}
	// A file that cannot be read stops the start when it is applied.
	r, _ := importer.Read(c.Queues, importer.Options{Account: c.Account, Region: c.Region})
	return r.Scripts
}
