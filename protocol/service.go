package protocol

import (
	"maps"
	"reflect"
	"slices"
)

// Model describes an AWS service as it appears on the wire.
type Model struct {
	// Name is the service's name in a signature's scope and in ARNs, such as "sqs".
	Name string
	// Version is the API's version, such as "2012-11-05". A request need not name it.
	Version string
	// XMLNamespace is the xmlns attribute of every XML response.
	XMLNamespace string
	// TargetPrefix precedes the action in X-Amz-Target. It is empty if the service speaks
	// only Query.
	TargetPrefix string
	// Flattened chooses the form of lists and maps in Query and XML:
	//
	//	         flattened             wrapped
	//	list     Item.1=a              List.member.1=a
	//	         <Item>a</Item>        <List><member>a</member></List>
	//	map      Item.1.Name=k         Map.entry.1.key=k
	//	         <Item><Name>k…        <Map><entry><key>k…
	Flattened bool
	// XMLDeclaration starts every XML response with <?xml version="1.0"?>.
	XMLDeclaration bool
	// ErrorDetail adds an empty <Detail/> to every XML error.
	ErrorDetail bool
	// Operations are made by [Define].
	Operations []Definition
	// Errors lists the service-specific errors, without the common errors that this package defines.
	Errors []*Kind
	// UnknownAction returns the error text for an action that the service lacks.
	UnknownAction func(action string) string
}

// Operation is the name of an action, spelled as on the wire.
type Operation string

// Definition ties an operation to the types of its input and output.
type Definition struct {
	name     Operation
	newInput func() any
	input    reflect.Type
	output   reflect.Type
}

// NoOutput is the output type of an operation that returns nothing. It differs from an empty output
// struct, which is encoded as an empty object or element.
type NoOutput struct{}

// Define returns the definition of an API operation with input type In and output type Out. Both are
// structs with the tags that the package comment lists.
func Define[In, Out any](name Operation) Definition {
	return Definition{
		name:     name,
		newInput: func() any { return new(In) },
		input:    reflect.TypeFor[In](),
		output:   reflect.TypeFor[Out](),
	}
}

// Service is a [Model] compiled for use by a [Codec]. It is immutable.
type Service struct {
	Model
	plans map[Operation]*operationPlan
}

// operationPlan is what the codecs know about one operation.
type operationPlan struct {
	name     Operation
	newInput func() any
	input    *shape
	// output and outputType, a pointer type, are nil for an operation without output.
	output     *shape
	outputType reflect.Type
	envelope   xmlEnvelope
}

// NewService precomputes how to decode and encode each operation of the AWS service that m describes. Call
// it at startup, because it panics on a type that the codecs do not support.
func NewService(m Model) *Service {
	s := &Service{Model: m, plans: map[Operation]*operationPlan{}}
	for _, d := range m.Operations {
		plan := &operationPlan{name: d.name, newInput: d.newInput, input: m.shapeOf(d.input)}
		plan.input.requireFlat()
		if d.output != reflect.TypeFor[NoOutput]() {
			plan.output = m.shapeOf(d.output)
			plan.outputType = reflect.PointerTo(d.output)
		}
		plan.envelope = m.envelopeOf(d.name, plan.output != nil)
		s.plans[d.name] = plan
	}
	return s
}

// OperationNames lists the operations in alphabetical order.
func (s *Service) OperationNames() []Operation { return slices.Sorted(maps.Keys(s.plans)) }

// NewInput returns a pointer to an empty input of the operation, or nil if the service
// has no such operation. Names are case-sensitive.
func (s *Service) NewInput(op Operation) any {
	plan, ok := s.plans[op]
	if !ok {
		return nil
	}
	return plan.newInput()
}

// Kinds lists every error that the service can return: its own, then the common ones.
func (s *Service) Kinds() []*Kind { return slices.Concat(s.Errors, commonKinds) }

// RejectAction returns the error for an action that the service lacks.
func (s *Service) RejectAction(action string) *Error {
	return UnknownOperation.New(s.UnknownAction(clip(action)))
}

// outputOf returns the operation's plan and the output struct, or the zero Value if
// output is nil. It panics if output has the wrong type.
func (s *Service) outputOf(op Operation, output any) (*operationPlan, reflect.Value) {
	plan, ok := s.plans[op]
	if !ok {
		panic("protocol: no operation " + string(op))
	}

	v := reflect.ValueOf(output)
	if plan.output == nil || !v.IsValid() {
		return plan, reflect.Value{}
	}
	if v.Type() != plan.outputType {
		panic("protocol: " + v.Type().String() + " is no output of " + string(op))
	}
	return plan, v.Elem()
}
