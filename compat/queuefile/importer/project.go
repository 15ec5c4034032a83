package importer

import (
	"fmt"
	"reflect"
)

// parseProject parses a source in the scope [Project], which withholds files and environment variables
// from outside the project. It returns an error if the withheld inputs would change the server's
// configuration.
//
// Most withheld inputs do not matter, such as a password in a function's environment. To tell, it compares
// the result with a second parse that withholds nothing. No value from that parse reaches the server or an
// error message.
func (s source) parseProject(access *Access) (Result, error) {
	r, err := s.parse(access)
	if access.Err() != nil && !reflect.DeepEqual(s.outcome(Project), s.outcome(Trusted)) {
		return r, access.Err()
	}
	return r, err
}

// outcome parses the source in a scope, and returns only the parts that configure the server.
func (s source) outcome(scope Scope) []any {
	s.options.Scope = scope
	r, err := s.parse(newAccess(s.path, s.options))
	if r.File != nil {
		r.File.DropPrograms() // only the functions of a trusted source are run
	}
	if r.Server != nil {
		r.Server.Notes = nil
		r.Server.Storage = nil
	}
	return []any{r.File, r.Server, fmt.Sprint(err)}
}
