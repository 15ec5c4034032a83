package queuestest

import "queues/cmd/queues/dev"

// An Option changes the settings of [Start]. Write your own to set any other flag.
type Option func(*dev.Config)

// ConfigFile applies the configuration file at path when the server starts.
func ConfigFile(path string) Option { return func(c *dev.Config) { c.ConfigFile = path } }

// LogRequests logs a line for every request.
func LogRequests() Option { return func(c *dev.Config) { c.LogLevel = "debug" } }
