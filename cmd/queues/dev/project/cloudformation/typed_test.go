package cloudformation

import "testing"

func TestToJsonStringPreservesTypesInFilters(t *testing.T) {
	const pattern = `{"body":{"coupon":[null],"paid":[true],"size":[5,"6"]}}`
	event := "{Type: SQS, Properties: {Queue: !GetAtt Inbox.Arn, FilterCriteria: {Filters: [{Pattern: {'Fn::ToJsonString': " + pattern + "}}]}}}"
	f, _, err := readStacks(files{"a.yaml": resources(inbox, worker(event))}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := f.Queues["Inbox"].Functions["Worker"].Filters; len(got) != 1 || string(got[0]) != pattern {
		t.Errorf("got the filters %s, want %s", got, pattern)
	}
}

func TestRawMessageDeliveryIsAYAMLBoolean(t *testing.T) {
	template := func(value string) files {
		return files{"a.yaml": resources(inbox, news, feed("!Ref News, RawMessageDelivery: "+value))}
	}
	for value, want := range map[string]bool{"yes": true, "'True'": true, "off": false, "!Ref 'AWS::NoValue'": false} {
		f, _, err := readStacks(template(value), nil)
		if err != nil {
			t.Fatalf("RawMessageDelivery: %s was rejected: %v", value, err)
		}
		if got := f.Topics["News"].Subscriptions[0].Raw; got != want {
			t.Errorf("RawMessageDelivery: %s was imported as %t, want %t", value, got, want)
		}
	}
	if _, _, err := readStacks(template("enabled"), nil); err == nil {
		t.Error("RawMessageDelivery: enabled was accepted, want an error")
	}
}
