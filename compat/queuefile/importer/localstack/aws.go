package localstack

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"queues/compat/queuefile/importer/draft"
)

// valued lists the options of the AWS CLI that we read or can safely ignore.
var valued = []string{
	"--queue-name", "--queue-url", "--attributes", "--attribute-names", "--tags", "--region", "--query", "--output",
	"--endpoint-url", "--profile", "--color", "--ca-bundle", "--cli-read-timeout", "--cli-connect-timeout",
}

// request is a command line of the AWS CLI.
type request struct {
	words   []string // the service, the action, and stray arguments
	options map[string]string
}

func parseRequest(args []string) request {
	r := request{options: map[string]string{}}
	for i := 0; i < len(args); i++ {
		name, value, joined := strings.Cut(args[i], "=")
		switch {
		case !strings.HasPrefix(name, "--"):
			r.words = append(r.words, args[i])
		case strings.HasPrefix(name, "--no-") || name == "--debug":
		default:
			if !joined && i+1 < len(args) && !strings.HasPrefix(args[i+1], "--") {
				i++
				value = args[i]
			}
			// The CLI accepts a prefix, such as --endpoint.
			if full := slices.IndexFunc(valued, func(option string) bool { return strings.HasPrefix(option, name) }); full >= 0 {
				name = valued[full]
			}
			r.options[name] = value
		}
	}
	return r
}

func (s *shell) aws(args []string) status {
	r := parseRequest(args)
	if len(r.words) < 2 || !known(r.words[0]+r.words[1]) {
		return s.skip("aws: the service or action is unknown")
	}
	action := r.words[0] + " " + r.words[1]
	region := cmp.Or(r.options["--region"], s.variables["AWS_REGION"].Str, s.variables["AWS_DEFAULT_REGION"].Str, s.configuredRegion)
	switch action {
	case "sqs create-queue", "sqs set-queue-attributes", "sqs tag-queue", "sqs get-queue-url", "sqs get-queue-attributes":
		return s.sqs(r, region)
	case "sqs list-queues":
		s.print(s.listQueues(r, region))
		return succeeded
	case "configure set":
		if len(r.words) == 4 && strings.TrimPrefix(r.words[2], "default.") == "region" {
			inherited, _ := s.LookupEnv("AWS_DEFAULT_REGION") // the CLI prefers it to its configuration
			s.configuredRegion = cmp.Or(inherited, r.words[3])
			return succeeded
		}
	}
	s.skip("%q: only queues and their settings are imported", action)
	return succeeded // so that a chain of && goes on to the queues
}

// listQueues serves scripts that create a queue only if the list lacks it.
func (s *shell) listQueues(r request, region string) string {
	prefix := r.options["--queue-name-prefix"]
	if s.stdout == nil || !known(region+prefix) || r.options["--query"] != "" {
		return unknown
	}
	urls := s.URLs(s.at, region, prefix)
	if len(urls) == 0 {
		return ""
	}
	return r.answer(map[string]any{"QueueUrls": urls}, "QUEUEURLS\t"+strings.Join(urls, "\nQUEUEURLS\t"))
}

func (s *shell) sqs(r request, region string) status {
	action := r.words[1]
	name := cmp.Or(r.options["--queue-name"], path.Base(r.options["--queue-url"]))
	if name == "." || !known(name+region) {
		return s.skip("%s: the queue's name or region is unknown", action)
	}
	q := s.Find(region, name)
	reads := strings.HasPrefix(action, "get-")
	switch {
	case action == "create-queue":
		q = s.Declare(s.at, region, name)
	case q == nil && reads:
		s.print(unknown)
		return failed
	case q == nil:
		return s.skip("%s: no earlier line creates %q", action, name)
	}
	if !reads {
		s.configure(q, r)
	}
	switch action {
	case "create-queue", "get-queue-url":
		s.print(r.answer(map[string]any{"QueueUrl": q.URL}, q.URL))
	case "get-queue-attributes":
		s.print(r.answer(map[string]any{"Attributes": map[string]any{"QueueArn": q.ARN}}, unknown))
	}
	return succeeded
}

// answer formats a result as --query and --output ask. plain is the whole result as text.
func (r request) answer(result map[string]any, plain string) string {
	query := r.options["--query"]
	if query != "" {
		plain = pick(result, query)
	}
	output := cmp.Or(r.options["--output"], "json")
	switch {
	case output == "text":
		return plain + "\n"
	case output == "json" && query == "":
		if data, err := json.Marshal(result); err == nil {
			return string(data) + "\n"
		}
	case output == "json" && known(plain):
		return strconv.Quote(plain) + "\n"
	}
	return unknown
}

func (s *shell) configure(q *draft.Queue, r request) {
	if len(r.words) > 2 {
		s.Note(s.at, "skipped arguments of %s that are unknown or follow no option", r.words[1])
	}
	for option, value := range r.options {
		if !slices.Contains(valued, option) {
			s.Note(s.at, "skipped the option %q", option)
		}
		if option != "--attributes" && option != "--tags" {
			continue
		}
		if name, ok := strings.CutPrefix(value, "file://"); ok {
			value = s.file(name)
		}
		pairs, err := parseMap(value)
		switch {
		case !known(value):
			s.Note(s.at, "skipped %s of %q: it depends on a skipped command or a missing file", option, q.Name)
		case err != nil:
			s.Fail(s.at, "%s: %v", option, err)
		case option == "--tags":
			maps.Copy(q.Tags, pairs)
		default:
			for name, value := range pairs {
				q.Set(s.at, name, value)
			}
		}
	}
}

var shorthandPair = regexp.MustCompile(`(?s)^\s*([^=,\s]+)\s*=\s*(?:"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|((?:\\,|[^,"'{])*?))\s*(?:,|$)`)

// parseMap reads JSON, or the CLI's shorthand: Key=value,Other="quoted".
func parseMap(source string) (map[string]string, error) {
	pairs := map[string]string{}
	if source = strings.TrimSpace(source); strings.HasPrefix(source, "{") {
		if json.Unmarshal([]byte(source), &pairs) != nil {
			return nil, errors.New("expected a JSON object whose values are all strings")
		}
		return pairs, nil
	}
	for source != "" {
		m := shorthandPair.FindStringSubmatch(source)
		if m == nil {
			return nil, errors.New("expected JSON or Key=value,Key=value, with quotes around a value that holds JSON")
		}
		pairs[m[1]] = unescape(m[2], `"`) + unescape(m[3], "'") + unescape(m[4], ",")
		source = source[len(m[0]):]
	}
	return pairs, nil
}

func unescape(value, delimiter string) string {
	return strings.ReplaceAll(strings.ReplaceAll(value, `\`+delimiter, delimiter), `\\`, `\`)
}
