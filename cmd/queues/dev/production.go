package dev

import (
	"fmt"
	"os"
	"slices"

	"queues/cmd/queues/dev/project"
	"queues/gateway/awsapi"
)

// CheckProduction returns an error if a production server would have to load a project, init hooks or
// ElasticMQ's configuration, which only a development server does. It also returns a warning for each
// environment variable of the replaced emulator that the server ignores.
func (c Config) CheckProduction() (warnings []string, err error) {
	if c.ConfigFile != "" {
		if err := project.CheckOwnFormat(c.ConfigFile); err != nil {
			return nil, fmt.Errorf("--config: %w", err)
		}
	}
	switch c.like() {
	case awsapi.ElasticMQ:
		const text = `"queues serve" does not read ElasticMQ's configuration: run "queues config convert elasticmq.conf > queues.yaml", and pass the result to --config. ` +
			"For development, use the development image instead. %s"
		return nil, require(c.ConfigFile != "" || !c.isElasticMQContainer(), text, project.ImageChange)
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
