package server

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"
	"text/tabwriter"

	"queues/compat"
	"queues/compat/queuefile"
	"queues/engine"
	"queues/gateway/awsapi"
	"queues/gateway/lambda"
)

// maxListed is how many resources of each kind the banner lists before it counts the rest.
const maxListed = 8

// describeLoaded lists the queues and topics that the configuration declared.
func (s *Server) describeLoaded(w *strings.Builder) {
	if !s.config.hasConfigFile() {
		if s.config.Summary.Suggestion != "" {
			fmt.Fprintf(w, "  %s\n\n", s.config.Summary.Suggestion)
		}
		return
	}

	name := cmp.Or(s.config.Summary.Project, s.config.ConfigFile)
	if s.config.onlyDeclares() {
		name = s.config.sourceFlag()
	}
	if err := s.fileWatcher.Err(); err != nil {
		fmt.Fprintf(w, "  Could not load %s: %v\n\n", name, err)
		return
	}

	file := s.fileWatcher.File()
	if file == nil {
		fmt.Fprintf(w, "  Not applying %s while other nodes have a newer version\n\n", name)
		return
	}

	fmt.Fprintf(w, "  Loaded %s\n", name)
	rows := slices.Concat(abridge(s.queueRows(file), "queues list"), abridge(s.topicRows(file), "queues topic list"))
	if len(rows) == 0 {
		rows = []string{"no queues or topics"}
	}
	for _, r := range s.config.Summary.OtherResources {
		rows = append(rows, r.Kind+"\t"+strings.Map(printable, r.Name)+s.location(r.Namespace)+"\t"+r.Text)
	}
	writeRows(w, rows)
	writeRows(w, s.config.Summary.Details)
	w.WriteString("\n")
}

// queueRows returns a tab-separated row for each queue. Dead-letter queues come last, so that
// an abridged list keeps the URLs that clients need.
func (s *Server) queueRows(file *queuefile.File) []string {
	entries := file.Entries(s.Home())
	sources := map[engine.QueueName][]string{}
	for _, e := range entries {
		if e.Redrive != nil {
			target := engine.QueueName{Namespace: e.Name.Namespace, Name: e.Redrive.DeadLetterQueue}
			sources[target] = append(sources[target], e.Name.Name)
		}
	}

	var rows, deadLetterRows []string
	for _, e := range entries {
		row := "queue\t" + e.Name.Name + s.location(e.Name.Namespace) + "\t"
		switch names := sources[e.Name]; len(names) {
		case 0:
			rows = append(rows, row+s.queueURL(e.Name))
		case 1:
			deadLetterRows = append(deadLetterRows, row+"dead-letter queue of "+names[0])
		default:
			deadLetterRows = append(deadLetterRows, fmt.Sprintf("%sdead-letter queue of %d queues", row, len(names)))
		}
	}
	return append(rows, deadLetterRows...)
}

// queueURL returns the URL of a queue for a client on this machine. Only LocalStack's URLs name a region.
func (s *Server) queueURL(name engine.QueueName) string {
	caller := compat.Caller{BaseURL: s.endpoint("localhost")}
	if s.config.Like == awsapi.LocalStack && name.Region != s.config.Region {
		caller.BaseURL += "/queue/" + name.Region
	}
	return caller.QueueURL(name)
}

// topicRows returns a tab-separated row for each topic.
func (s *Server) topicRows(file *queuefile.File) (rows []string) {
	for _, e := range file.TopicEntries(s.Home()) {
		row := fmt.Sprintf("topic\t%s%s\t%d subscription", e.Name.Name, s.location(e.Name.Namespace), len(e.Subscriptions))
		if len(e.Subscriptions) != 1 {
			row += "s"
		}
		rows = append(rows, row)
	}
	return rows
}

// location names the region and account of a resource if they are not the server's defaults.
func (s *Server) location(n engine.Namespace) string {
	switch {
	case n.Account != s.config.Account:
		return fmt.Sprintf(" (%s, account %s)", n.Region, n.Account)
	case n.Region != s.config.Region:
		return fmt.Sprintf(" (%s)", n.Region)
	}
	return ""
}

// describeFunctions lists the functions that the user must start, and explains how. The
// functions that --run-functions starts introduce themselves.
func (s *Server) describeFunctions(w *strings.Builder) {
	var ports []lambda.Port
	var rows []string
	for _, p := range s.functions.Ports() {
		isStarted := s.config.Summary.RunsFunctions && !hasFunction(s.config.Functions, p.Name)
		if isStarted || p.Name == s.config.Summary.DemoFunction {
			continue
		}

		source := "topic events"
		if p.HasQueue() {
			source = "queue " + p.Queue.Name + s.location(p.Queue.Namespace)
		}
		ports = append(ports, p)
		rows = append(rows, fmt.Sprintf("%s\t%s\tAWS_LAMBDA_RUNTIME_API=%s", p.Name, source, Reachable(p.Listener.Addr().String(), "127.0.0.1")))
	}
	if len(ports) == 0 {
		return
	}

	w.WriteString("  Functions that are not running yet\n")
	writeRows(w, abridge(rows, "queues consumer list"))
	if s.config.Summary.CouldRunFunctions {
		w.WriteString("    Add --run-functions to run their code.\n")
	} else {
		w.WriteString("    Start each function with its environment variable. For containers, see \"queues help functions\".\n")
	}
	if len(s.config.LambdaFrom) == 0 && slices.ContainsFunc(ports, listensBeyondLoopback) {
		w.WriteString("    Only loopback may connect. List other networks in --lambda-from, such as Docker's 172.16.0.0/12.\n")
	}
	w.WriteString("\n")
}

func listensBeyondLoopback(p lambda.Port) bool {
	host, _, _ := net.SplitHostPort(p.Listener.Addr().String()) // a listener's address has a port
	return !IsLoopback(host)
}

// abridge replaces the end of a long list with a count and the command that shows the whole list.
func abridge(rows []string, command string) []string {
	if len(rows) <= maxListed+1 {
		return rows
	}
	return append(rows[:maxListed], fmt.Sprintf("and %d more (see \"%s\")", len(rows)-maxListed, command))
}

// writeRows indents tab-separated rows and aligns their columns.
func writeRows(w *strings.Builder, rows []string) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		_, _ = fmt.Fprintf(table, "    %s\n", row) // writes to a strings.Builder cannot fail
	}
	_ = table.Flush()
}
