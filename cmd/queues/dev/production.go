package dev

import (
	"cmp"
	"fmt"
	"os"
	"slices"

	"queues/cmd/queues/dev/project"
	"queues/engine/base/shell"
	"queues/gateway/awsapi"
)

// CheckProduction returns an error if a production server would have to load a project, init hooks or
// ElasticMQ's configuration, which only a development server does. It also returns a warning for each
// environment variable of the replaced emulator that the server ignores.
func (c Config) CheckProduction() (warnings []string, err error) {
	if c.ConfigFile != "" {
		if err := c.checkOwnFormat(); err != nil {
			return nil, fmt.Errorf("--config: %w", err)
		}
	}

	switch c.like() {
	case awsapi.ElasticMQ:
		if c.ConfigFile != "" || !c.isElasticMQContainer() {
			return nil, nil
		}
		c.findElasticMQConfiguration()
		return nil, fmt.Errorf("\"queues serve\" does not read ElasticMQ's configuration: %s\nFor development, use the development image instead. %s",
			c.conversionAdvice(cmp.Or(c.ConfigFile, "elasticmq.conf")), project.ImageChange)
	case awsapi.LocalStack:
		// Applying the settings to this copy of the configuration shows which variables would have an effect.
		c.adoptLocalStack(func(name string) string {
			warning := name + ` is ignored, because only "queues dev" reads the replaced emulator's settings`
			if os.Getenv(name) != "" && !slices.Contains(warnings, warning) {
				warnings = append(warnings, warning)
			}
			return os.Getenv(name)
		})
		return warnings, c.checkHooks()
	}
	return nil, nil
}

// checkOwnFormat returns an error with advice unless --config names a file in our own format.
func (c *Config) checkOwnFormat() error {
	found, err := project.Detect(c.ConfigFile, project.Options{})
	if err != nil {
		return err
	}

	isOwn, err := project.IsOwnFormat(found.Chosen.Path)
	switch {
	case err != nil:
		return err
	case !isOwn:
		return fmt.Errorf("%s is in another tool's format: %s", found.Chosen.Path, c.conversionAdvice(c.ConfigFile))
	case found.Chosen.Path != c.ConfigFile:
		return fmt.Errorf("%s is a directory: pass --config %s", c.ConfigFile, shell.Quote(found.Chosen.Path))
	}
	return nil
}

// conversionAdvice says how to convert a project for this server. The command names the server's account and
// region, because the ARNs in converted policies contain them, and it never overwrites a file.
func (c *Config) conversionAdvice(path string) string {
	output := "queues.yaml"
	for n := 2; ; n++ {
		if _, err := os.Lstat(output); err != nil {
			break
		}
		output = fmt.Sprintf("queues-%d.yaml", n)
	}

	defaults := c.WithDefaults()
	const advice = `run
  queues config convert %s --account %s --region %s > %s
with a --parameter flag for each parameter of the project. Review the result, and pass it to --config.
If it names another account or region, also pass those to the server with --account and --region.`
	return fmt.Sprintf(advice, shell.Quote(path), defaults.Account, defaults.Region, output)
}
