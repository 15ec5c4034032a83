package server

import "log/slog"

// fitToMachine lowers settings that cannot work on this machine, and warns about risky ones. The
// defaults always fit unless the machine is too small for any server.
func (c *Config) fitToMachine(m machine, log *slog.Logger) {
	if m.memory > 0 && m.memory < minMachineMemory {
		log.Warn("there is too little memory: the server may be killed; give it more",
			slog.String("found", m.String()), slog.String("needed", Size(minMachineMemory).String()))
	} else if c.MaxRequestMemory > m.largestBudget() {
		log.Warn("--max-request-memory exceeds the available memory: the server may be killed; omit the flag, or give the server more memory",
			slog.String("max_request_memory", c.MaxRequestMemory.String()), slog.String("fits", m.largestBudget().String()), slog.String("found", m.String()))
	}

	if m.files > 0 && m.files < minFiles {
		log.Warn("the open file limit is low, and each connection needs one; raise it (ulimit -n, LimitNOFILE, docker run --ulimit nofile)",
			slog.Int("open_files", m.files), slog.Int("needed", minFiles))
	}
	if limit := m.connectionsByFiles(); c.MaxConnections > limit {
		log.Warn("--max-connections is more than the limit of open files allows; raise that limit (ulimit -n, LimitNOFILE, docker run --ulimit nofile)",
			slog.Int("max_connections", c.MaxConnections), slog.Int("used", limit), slog.Int("open_files", m.files))
		c.MaxConnections = limit
	}
}
