package subscription

import (
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"
)

// settingTexts returns the settings for the log, as "subscription:NAME". It leaves out the
// secrets: the values of the headers, and the endpoint's user and query.
func (s Subscription) settingTexts() map[string]string {
	const prefix = "subscription:"
	texts := map[string]string{
		prefix + "format":  string(s.Format),
		prefix + "headers": strings.Join(slices.Sorted(maps.Keys(s.Headers)), ","),
	}
	if u, err := url.Parse(s.Endpoint); err == nil {
		texts[prefix+"endpoint"] = u.Scheme + "://" + u.Host + u.EscapedPath()
	}
	var settings map[string]json.RawMessage
	encoded, _ := json.Marshal(s.Settings) // texts and numbers always encode
	_ = json.Unmarshal(encoded, &settings) // it is an object
	for name, value := range settings {
		texts[prefix+name] = strings.Trim(string(value), `"`)
	}
	return texts
}
