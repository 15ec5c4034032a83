package protocol

import (
	"encoding/xml"
	"reflect"
	"strconv"
)

// The tests that use SQS's types are outside the package, because sqs imports it.
const (
	MaxScratch = maxScratch
	TextNull   = textNull
)

// OutputType returns the pointer type of an operation's output, or nil if it has none.
func (s *Service) OutputType(op Operation) reflect.Type { return s.plans[op].outputType }

// EncodeInput renders a decoded input as JSON. Equal inputs have equal renderings.
func (s *Service) EncodeInput(call Call) []byte {
	return appendJSONStruct(nil, s.plans[call.Operation].input, reflect.ValueOf(call.Input).Elem())
}

// DecodeOutput reads a response back: JSON by this package's decoder, and XML by the
// standard parser and then, element by element, as if it were Query parameters.
func (c Codec) DecodeOutput(op Operation, body []byte) (any, *Error) {
	plan := c.Service.plans[op]
	output := reflect.New(plan.outputType.Elem())
	if c.Format == JSON {
		return output.Interface(), decodeJSON(body, plan.output, output.Elem())
	}
	var root xmlNode
	if err := xml.Unmarshal(body, &root); err != nil {
		return nil, Serialization.New(err.Error())
	}
	params := paramsOf(root.Nodes[0].Nodes, plan.output, "", nil)
	return output.Interface(), decodeParams(plan.output, output.Elem(), params)
}

type xmlNode struct {
	XMLName xml.Name
	Text    string    `xml:",chardata"`
	Nodes   []xmlNode `xml:",any"`
}

// paramsOf writes elements as parameters, numbering those of lists and maps.
func paramsOf(nodes []xmlNode, s *shape, prefix string, params []param) []param {
	counts := map[string]int{}
	for _, n := range nodes {
		name := prefix + n.XMLName.Local
		var inner *shape
		for i := range s.fields {
			f := &s.fields[i]
			if f.query != n.XMLName.Local {
				continue
			}
			inner = f.shape
			if inner.elem != nil {
				counts[name]++
				name += "." + strconv.Itoa(counts[name])
			}
			switch inner.kind {
			case kindList:
				inner = inner.elem
			case kindMap:
				inner = &shape{
					kind: kindStruct,
					fields: []field{
						{query: f.key, shape: &shape{kind: kindString}}, {query: f.value, shape: inner.elem},
					},
				}
			}
			break
		}
		if inner != nil && inner.kind == kindStruct {
			params = paramsOf(n.Nodes, inner, name+".", params)
			continue
		}
		params = append(params, param{full: []byte(name), name: []byte(name), value: n.Text})
	}
	return params
}
