package server

import (
	"fmt"
	"log/slog"
	"strings"

	"queues/cmd/queues/dev/project"
)

// adoptProject replaces a directory in --config with the file that describes the project.
func (c *Config) adoptProject() (err error) {
	if c.ConfigFile == "" {
		return nil
	}
	if c.project, err = project.Detect(c.ConfigFile, c.importOptions()); err != nil {
		return err
	}
	c.ConfigFile = c.project.Chosen.Path
	if !c.Dev && c.Like == "" {
		return nil // a file must not make a production server accept what AWS rejects
	}
	r, err := c.withDefaults().readSource()
	if err != nil {
		return c.project.Explain(err)
	}
	if c.Dev && !c.hasAccessKeys() {
		setDefault(&c.Account, r.File.Account) // otherwise clients with dummy credentials would not find the queues
	}
	return nil
}

// ConfigPath returns the path of --config, or the file that was detected if that is a project's directory.
func (s *Server) ConfigPath() string { return s.config.ConfigFile }

// describeProject writes the startup banner's lines about the loaded project: the number of skipped
// resources, the skipped deliveries, and the files that were found but not loaded.
func (s *Server) describeProject(w *strings.Builder) {
	if n := s.source.first.Skipped; n == 1 {
		w.WriteString("    Skipped 1 resource of another service (details: --log-level debug)\n")
	} else if n > 1 {
		fmt.Fprintf(w, "    Skipped %d resources of other services (details: --log-level debug)\n", n)
	}
	if len(s.source.first.Undelivered) > 0 {
		w.WriteString("    Nothing is delivered to the project's URLs. If you trust the project, pass --trust\n")
	}
	if others := s.config.project.Unused(s.source.first); len(others) > 0 {
		fmt.Fprintf(w, "    Also found, but not loaded: %s\n", others)
	}
}

// logProject logs which of the detected project's files were loaded, and how many resources of other AWS
// services were skipped. It replaces that part of the startup banner when logging JSON.
func (s *Server) logProject() {
	if n := s.source.first.Skipped; n > 0 {
		s.log.Info("skipped resources of other services", slog.Int("count", n))
	}
	if p := s.config.project; p.Directory != "" {
		s.log.Info("detected a project", slog.String("loaded", p.Chosen.String()), slog.String("not_loaded", p.Unused(s.source.first).String()))
	}
}

// mentionProject points out a project in the working directory, which "queues dev" does not load by itself.
func (s *Server) mentionProject(w *strings.Builder) {
	if !s.config.Dev {
		return
	}
	if found := project.CandidatesIn(".", project.Options{}); len(found) > 0 {
		fmt.Fprintf(w, "  Found %s. To load it, run: queues dev .\n\n", found[0])
	}
}
