package elasticmq

import (
	"path"
	"regexp"

	"queues/engine"
	"queues/engine/base/configfile"
)

// defaults are the settings of ElasticMQ's reference.conf to which a file may refer.
var defaults = map[string]string{
	"node-address.protocol":     "http",
	"node-address.host":         "localhost",
	"node-address.port":         "9324",
	"node-address.context-path": "",
	"rest-sqs.bind-port":        "9324",
	"rest-sqs.bind-hostname":    "0.0.0.0",
	"rest-stats.bind-port":      "9325",
	"rest-stats.bind-hostname":  "0.0.0.0",
	"aws.region":                "elasticmq",
	"aws.accountId":             "000000000000",
}

var regionForm = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,31}$`)

// Server holds the settings that are not about queues. Zero means not set.
type Server struct {
	// Protocol, Host, Port and ContextPath form queue URLs. The host "*" means the host of each request.
	Protocol    string
	Host        string
	ContextPath string
	Port        int
	BindHost    string
	BindPort    int
	StatsPort   int
	Account     string
	Region      string
	// StorageDirectory is the directory of the stored messages, or else of the stored queues.
	StorageDirectory string
	// Notes and Storage are warnings about the address and storage settings. A caller that ignores those
	// settings should show them.
	Notes   []configfile.Problem
	Storage []configfile.Problem
}

func (r *reader) server() *Server {
	s := &Server{}
	texts := map[string]*string{
		"node-address.protocol":     &s.Protocol,
		"node-address.host":         &s.Host,
		"node-address.context-path": &s.ContextPath,
		"rest-sqs.bind-hostname":    &s.BindHost,
		"aws.accountId":             &s.Account,
		"aws.account-id":            &s.Account,
		"aws.region":                &s.Region,
	}
	ports := map[string]*int{"node-address.port": &s.Port, "rest-sqs.bind-port": &s.BindPort, "rest-stats.bind-port": &s.StatsPort}

	for _, section := range []struct {
		name string
		flag string
	}{
		{"node-address", "--public-url"}, {"rest-sqs", "--listen"}, {"rest-stats", "--admin"}, {"aws", ""},
	} {
		if n := r.root.fields[section.name]; n != nil && section.flag != "" {
			s.Notes = append(s.Notes, n.at.Problem("skipped %s: a configuration file cannot set addresses, so use the server flag %s", section.name, section.flag))
		}

		for key, v := range r.section(section.name) {
			path := section.name + "." + key
			isAccount := texts[path] == &s.Account
			switch {
			case isAccount && !engine.IsAccount(v.text), path == "aws.region" && !regionForm.MatchString(v.text):
				r.Note(v.at, "skipped %s: ARNs need an account of 12 digits, and a region such as eu-west-1", path)
			case texts[path] != nil:
				*texts[path] = r.text(v)
			case ports[path] != nil:
				*ports[path] = r.number(v)
			case key == "enabled" && r.boolean(v), key == "sqs-limits" && v.text == "strict", path == "rest-stats.bind-hostname":
				continue // these need no warning
			case key == "sqs-limits":
				r.Note(v.at, "skipped sqs-limits: the limits of SQS always apply")
			default:
				r.Note(v.at, "skipped %q: Queues has no such setting", path)
			}
		}
	}
	return s
}

// storageFile matches a path, or a JDBC URI of an embedded database. Its group is the path.
var storageFile = regexp.MustCompile(`^(?:jdbc:(?:h2|sqlite):(?:file:)?)?([^:;?]+)($|[;?])`)

func (r *reader) storageDirectory() string {
	for _, setting := range []struct {
		section string
		key     string
	}{{"messages-storage", "uri"}, {"queues-storage", "path"}} {
		section := r.resolve(r.root.fields[setting.section])
		if r.isDisabled(section) {
			continue
		}

		if value := r.resolve(section.fields[setting.key]); value != nil {
			if match := storageFile.FindStringSubmatch(value.text); match != nil {
				return path.Dir(match[1])
			}
		}
	}
	return ""
}
