package integration

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/google/go-cmp/cmp"
)

func TestConformanceAttributeFilters(t *testing.T) {
	sent := map[string]args{}
	for _, name := range []string{"Hello", "Help.Me", "hello", "color", "col.or", "World"} {
		sent[name] = args{"DataType": "String", "StringValue": "v"}
	}
	filter := func(name, want string, filters ...any) conformanceCase {
		return conformanceCase{action: "ReceiveMessage", name: "Filter" + name, timeless: true, run: func(t *testing.T, e *env) {
			url := e.create(t, nil)
			e.call(t, "SendMessage", args{"QueueUrl": url, "MessageBody": "b", "MessageAttributes": maps.Clone(sent)}).wantOK(t)
			in := args{}
			if filters != nil {
				in["MessageAttributeNames"] = list(filters)
			}
			m := e.pullOne(t, url, in)
			wantNames(t, m.MessageAttributes, strings.Fields(want)...)
			m.checkDigests(t)
		}}
	}
	const every = "Hello Help.Me World col.or color hello"
	cases := []conformanceCase{
		filter("Absent", ""),
		filter("All", every, "All"),
		filter("DotStar", every, ".*"),
		filter("Star", every, "*"),
		filter("ExactName", "hello", "hello"),
		filter("ExactNameInAnotherCase", "", "HELLO"),
		filter("PrefixWithoutTheDot", "Hello Help.Me", "Hel.*"),
		filter("PrefixInsideAWord", "col.or color", "col.*"),
		filter("PrefixOfNothing", "", "nope.*"),
		filter("UnknownName", "", "nope"),
		filter("IllegalNames", "", "AWS.", "..foo"),
		filter("IllegalBesideGood", "World", "AWS.", "World"),
		filter("Union", "Hello Help.Me World", "Hel.*", "World", "World"),
	}
	cases = append(cases, conformanceCase{action: "ReceiveMessage", name: "FilterEmptyList", timeless: true, run: func(t *testing.T, e *env) {
		url := e.create(t, nil)
		e.call(t, "SendMessage", args{"QueueUrl": url, "MessageBody": "b", "MessageAttributes": sent}).wantOK(t)
		if m := e.pullOne(t, url, args{"MessageAttributeNames": list{}}); m.MessageAttributes != nil || m.MD5OfMessageAttributes != "" {
			t.Errorf("it came with %v", m)
		}
	}})
	runConformance(t, cases)
}

// fifoSystemAttributes are the system attributes of a message in a FIFO queue.
var fifoSystemAttributes = []string{
	"ApproximateFirstReceiveTimestamp", "ApproximateReceiveCount", "MessageDeduplicationId", "MessageGroupId", "SenderId", "SentTimestamp", "SequenceNumber",
}

var reportsOfSelection = []bugReport{
	{7, "NothingAskedNothingReturned", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		e.send(t, u, "b", func(in *sqs.SendMessageInput) {
			in.MessageAttributes = map[string]messageAttribute{"version": text("Number", "1")}
		})
		r := e.call(t, "ReceiveMessage", args{"QueueUrl": u})
		if len(r.messages(t)) != 1 || strings.Contains(r.Body, "Attribute") {
			t.Errorf("%s", r.Body)
		}
	}, nil},
	{7, "Patterns", func(t *testing.T, e *env) {
		u := e.create(t, attrs{"VisibilityTimeout": "0"})
		all := map[string]messageAttribute{"Hello": text("String", "1"), "Help.Me": text("String", "2"), "General": text("String", "3")}
		e.send(t, u, "b", func(in *sqs.SendMessageInput) { in.MessageAttributes = all })
		for ask, want := range map[string][]string{".*": {"General", "Hello", "Help.Me"}, "Hel.*": {"Hello", "Help.Me"}, "All": {"General", "Hello", "Help.Me"}, "hello": nil} {
			m := e.receiveOne(t, u, func(in *sqs.ReceiveMessageInput) { in.MessageAttributeNames = []string{ask} })
			chosen := map[string]messageAttribute{}
			digest := ""
			for _, name := range want {
				chosen[name] = all[name]
				digest = attributeDigest(chosen)
			}
			if !slices.Equal(names(m.MessageAttributes), want) || aws.ToString(m.MD5OfMessageAttributes) != digest {
				t.Errorf("%s: %v with %s", ask, m.MessageAttributes, aws.ToString(m.MD5OfMessageAttributes))
			}
		}
	}, nil},
	{7, "SystemAttributesAreFiltered", func(t *testing.T, e *env) {
		standard := e.create(t, attrs{"VisibilityTimeout": "0"})
		fifo := e.createFIFO(t, attrs{"VisibilityTimeout": "0"})
		e.send(t, standard, "b")
		e.put(t, fifo, "g-1")
		got := func(u string, in args) []string {
			t.Helper()
			in["QueueUrl"] = u
			r := e.call(t, "ReceiveMessage", in)
			if len(r.messages(t)) != 1 {
				t.Fatalf("%s", r.Body)
			}
			found := regexp.MustCompile(`"([A-Za-z]+)":"|<Name>([A-Za-z]+)</Name>`).FindAllStringSubmatch(r.Body, -1)
			var list []string
			for _, f := range found {
				if name := f[1] + f[2]; slices.Contains(fifoSystemAttributes, name) {
					list = append(list, name)
				}
			}
			slices.Sort(list)
			return list
		}
		want := func(in args, want ...string) {
			t.Helper()
			if diff := cmp.Diff(want, got(standard, in)); diff != "" {
				t.Errorf("%v (-want +got):\n%s", in, diff)
			}
		}
		want(args{})
		for _, member := range []string{"AttributeNames", "MessageSystemAttributeNames"} {
			want(args{member: list{}})
			want(args{member: list{"SenderId"}}, "SenderId")
			want(args{member: list{"unknown"}})
			want(args{member: list{"All"}}, standardSystemAttributes...)
			if diff := cmp.Diff(fifoSystemAttributes, got(fifo, args{member: list{"All"}})); diff != "" {
				t.Errorf("FIFO (-want +got):\n%s", diff)
			}
		}
		want(args{"AttributeNames": list{"SenderId"}, "MessageSystemAttributeNames": list{"SentTimestamp"}}, "SenderId", "SentTimestamp")
	}, nil},
	{7, "SequenceNumbersOfASend", func(t *testing.T, e *env) {
		u := e.createFIFO(t, nil)
		sent := map[string]string{}
		last := ""
		for i := range 12 {
			body := fmt.Sprint("g", i%3, "-", i)
			number := *e.send(t, u, body, inGroup(body[:2]), withDedupID(body)).SequenceNumber
			if !regexp.MustCompile(`^[0-9]{20}$`).MatchString(number) || number <= last {
				t.Errorf("the number %s follows %s", number, last)
			}
			sent[body] = number
			last = number
		}
		seen := 0
		for seen < 12 {
			ms := e.receive(t, u)
			if len(ms) == 0 {
				t.Fatalf("%d of 12 came", seen)
			}
			for _, m := range ms {
				if got := m.Attributes["SequenceNumber"]; got != sent[*m.Body] {
					t.Errorf("%s came with %q, was sent with %s", *m.Body, got, sent[*m.Body])
				}
				seen++
				e.delete(t, u, m)
			}
		}
	}, nil},
}

func TestOnlySelectedMessageAttributesAreReturned(t *testing.T) {
	t.Parallel()
	given := map[string]messageAttribute{"Hello": text("String", "There"), "Help.Me": text("String", "Me"), "General": text("String", "Kenobi")}
	for name, tt := range map[string]struct{ ask, want []string }{
		"Nothing":         {nil, nil},
		"All":             {[]string{"All"}, []string{"General", "Hello", "Help.Me"}},
		"DotStar":         {[]string{".*"}, []string{"General", "Hello", "Help.Me"}},
		"Star":            {[]string{"*"}, []string{"General", "Hello", "Help.Me"}},
		"Prefix":          {[]string{"Hel.*"}, []string{"Hello", "Help.Me"}},
		"LongerPrefix":    {[]string{"Help.*"}, []string{"Help.Me"}},
		"Exact":           {[]string{"Hello"}, []string{"Hello"}},
		"OtherCase":       {[]string{"hello"}, nil},
		"Union":           {[]string{"General", "Hel.*"}, []string{"General", "Hello", "Help.Me"}},
		"UnknownAndKnown": {[]string{"AWS.", "..foo", "General"}, []string{"General"}},
		"OnlyUnknown":     {[]string{"Foo"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			forEach(t, func(t *testing.T, e *env) {
				url := e.create(t, nil)
				e.send(t, url, "b", func(in *sqs.SendMessageInput) { in.MessageAttributes = given })
				m := e.receiveOne(t, url, func(in *sqs.ReceiveMessageInput) { in.MessageAttributeNames = tt.ask })
				want := maps.Clone(given)
				for k := range given {
					if !slices.Contains(tt.want, k) {
						delete(want, k)
					}
				}
				if diff := cmp.Diff(tt.want, names(m.MessageAttributes)); diff != "" {
					t.Errorf("attributes (-want +got):\n%s", diff)
				}
				digest := ""
				if len(want) > 0 {
					digest = attributeDigest(want)
				}
				if got := aws.ToString(m.MD5OfMessageAttributes); got != digest {
					t.Errorf("the digest is %q, want %q: that of what was returned", got, digest)
				}
			})
		})
	}
}

var standardSystemAttributes = []string{"ApproximateFirstReceiveTimestamp", "ApproximateReceiveCount", "SenderId", "SentTimestamp"}

func TestOnlySelectedSystemAttributesAreReturned(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		system []types.MessageSystemAttributeName
		older  []types.QueueAttributeName
		want   []string
	}{
		"Nothing":      {nil, nil, nil},
		"One":          {[]types.MessageSystemAttributeName{"SenderId"}, nil, []string{"SenderId"}},
		"All":          {[]types.MessageSystemAttributeName{"All"}, nil, standardSystemAttributes},
		"OlderList":    {nil, []types.QueueAttributeName{"SentTimestamp"}, []string{"SentTimestamp"}},
		"OlderAll":     {nil, []types.QueueAttributeName{"All"}, standardSystemAttributes},
		"NotHere":      {[]types.MessageSystemAttributeName{"SequenceNumber", "DeadLetterQueueSourceArn", "MessageGroupId"}, nil, nil},
		"UnknownNames": {[]types.MessageSystemAttributeName{"not-a-real-name"}, nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			forEach(t, func(t *testing.T, e *env) {
				url := e.create(t, nil)
				e.send(t, url, "b")
				m := e.receiveOne(t, url, func(in *sqs.ReceiveMessageInput) {
					in.MessageSystemAttributeNames = tt.system
					in.AttributeNames = tt.older //nolint:staticcheck // old clients send it
				})
				if diff := cmp.Diff(tt.want, names(m.Attributes)); diff != "" {
					t.Errorf("system attributes (-want +got):\n%s", diff)
				}
			})
		})
	}
}
