package keyring

import (
	"regexp"
	"strconv"

	"go.yaml.in/yaml/v4"
)

// Limit bounds the requests of one access key. The zero value is no limit.
type Limit struct {
	PerSecond int
	// Burst is zero where the file gives none.
	Burst int
}

var countForm = regexp.MustCompile(`^([1-9][0-9]{0,5}|1000000)$`)

// limit returns a function that reads "none" or "{rate: 100, burst: 500}".
func (r *reader) limit(into **Limit) func(*yaml.Node) {
	const hint = "a number from 1 to 1000000"
	return func(n *yaml.Node) {
		l := &Limit{}
		*into = l
		if n.Value == "none" {
			return
		}
		if n.Kind != yaml.MappingNode || field(n, "rate") == nil {
			r.wrong(n, `there has to be "none" here, or a limit like {rate: 100, burst: 500}`)
			return
		}
		rate, burst := "0", "0"
		r.object(n, "a limit", map[string]func(*yaml.Node){"rate": r.text(&rate, countForm, hint), "burst": r.text(&burst, countForm, hint)})
		l.PerSecond, _ = strconv.Atoi(rate) // their form is right
		l.Burst, _ = strconv.Atoi(burst)
	}
}
