package fakeaws

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"
)

// listElements has the XML element that holds the results of each paginated action.
var listElements = map[string]string{"ListTopics": "Topics", "ListSubscriptions": "Subscriptions", "ListSubscriptionsByTopic": "Subscriptions"}

// callSNS also serves STS, which has the same protocol.
func (a *AWS) callSNS(c *call) response {
	switch {
	case listElements[c.Action] != "" && c.PageSize > 0:
		return a.listPage(c)
	case c.Action == "PublishBatch" && happens(c.FailedEntryRate):
		return a.failLastPublish(c)
	}

	result := a.forward(c, c.Body)
	readsAttributes := c.Action == "GetTopicAttributes" || c.Action == "GetSubscriptionAttributes"
	if readsAttributes && result.status == http.StatusOK {
		return a.stale(c.form.Encode(), result, c.AttributesLag).(response)
	}
	return result
}

// members is a list in a response, with its items left as XML.
type members []struct {
	XML string `xml:",innerxml"`
}

// as returns the list as an element of the given name.
func (ms members) as(name string) string {
	var items strings.Builder
	for _, m := range ms {
		items.WriteString(element("member", m.XML))
	}
	return element(name, items.String())
}

func element(name, content string) string { return "<" + name + ">" + content + "</" + name + ">" }

// snsResult has the parts of the results that the fake edits.
type snsResult struct {
	Topics        members `xml:"Topics>member"`
	Subscriptions members `xml:"Subscriptions>member"`
	Successful    members `xml:"Successful>member"`
	Failed        members `xml:"Failed>member"`
	NextToken     string
}

// forwardForm calls the backend with the call's edited form. The result is nil if the call has failed.
func (a *AWS) forwardForm(c *call) (*snsResult, response) {
	r := a.forward(c, []byte(c.form.Encode()))
	start := bytes.Index(r.body, []byte("<"+c.Action+"Result"))
	var result snsResult
	if start < 0 || xml.Unmarshal(r.body[start:], &result) != nil {
		return nil, r
	}
	return &result, r
}

func snsSuccess(c *call, result string) response {
	body := element(c.Action+"Response", element(c.Action+"Result", result))
	return response{status: http.StatusOK, header: http.Header{"Content-Type": {"text/xml"}}, body: []byte(body)}
}

// listPage returns a part of one of the backend's pages. Its NextToken is "OFFSET:TOKEN", with the backend's token.
func (a *AWS) listPage(c *call) response {
	offsetText, token, _ := strings.Cut(c.form.Get("NextToken"), ":")
	offset, _ := strconv.Atoi(offsetText) // the first page has none
	c.form.Del("NextToken")
	if token != "" {
		c.form.Set("NextToken", token)
	}

	result, failure := a.forwardForm(c)
	if result == nil {
		return failure
	}

	all := append(result.Topics, result.Subscriptions...)
	end := min(offset+c.PageSize, len(all))
	page := all[min(offset, end):end].as(listElements[c.Action])
	switch {
	case end < len(all):
		page += element("NextToken", fmt.Sprint(end, ":", token))
	case result.NextToken != "":
		page += element("NextToken", "0:"+result.NextToken)
	}
	return snsSuccess(c, page)
}

func (a *AWS) failLastPublish(c *call) response {
	prefix := func(n int) string { return fmt.Sprintf("PublishBatchRequestEntries.member.%d.", n) }
	last := 1
	for c.form.Has(prefix(last+1) + "Id") {
		last++
	}

	failed := members{{XML: element("Id", c.form.Get(prefix(last)+"Id")) + element("Code", "InternalError") + element("SenderFault", "false")}}
	if last == 1 {
		return snsSuccess(c, failed.as("Failed"))
	}

	maps.DeleteFunc(c.form, func(name string, _ []string) bool { return strings.HasPrefix(name, prefix(last)) })
	result, failure := a.forwardForm(c)
	if result == nil {
		return failure
	}
	return snsSuccess(c, result.Successful.as("Successful")+append(result.Failed, failed...).as("Failed"))
}
