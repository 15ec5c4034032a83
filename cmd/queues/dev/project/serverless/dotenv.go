package serverless

import (
	"maps"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/draft"
	"queues/engine/base/configfile"
)

// version3 matches a frameworkVersion that selects Serverless 2 or 3, such as "3", "^3.38.0", "2 || 3" or ">=2 <4".
var version3 = regexp.MustCompile(`(^|\|\|)[=^~ ]*[23](\.[^|]*)?$|< *[34](\.0)*$`)

// readDotEnv reads the .env files and returns the stage, which may depend on them. In Serverless 4, the stage's file
// overrides .env, and values are literal. In earlier versions, it replaces .env, and references are expanded.
func (s *service) readDotEnv() (stage string) {
	switch use := configfile.Field(s.root, "useDotenv"); {
	case use != nil && use.Value == "false":
		return s.stage()
	case use != nil && (use.Kind == yaml.SequenceNode || use.Tag == "!!str"):
		s.Note(s.at(use), "useDotenv is ignored, so only the .env files beside this file are read")
	}

	top := draft.Place{File: s.path}
	isVersion3 := version3.MatchString(configfile.Text(s.root, "frameworkVersion"))
	s.expandsDotEnv = isVersion3
	s.dotEnv = s.ReadVariables(top.Beside(".env"), isVersion3)
	stage = s.stage()

	ofStage := s.ReadVariables(top.Beside(".env."+stage), isVersion3)
	if s.dotEnv == nil || (isVersion3 && ofStage != nil) {
		s.dotEnv = ofStage
	} else {
		maps.Copy(s.dotEnv, ofStage)
	}
	return stage
}

// bareReference matches $NAME, and captures the name.
var bareReference = regexp.MustCompile(`\$(\w+)`)

// fromDotEnv returns a variable of the .env files. It warns if the value is left literal but seems to be written for
// expansion, because the file does not say whether Serverless 4 deploys it, or the fork osls 4, which expands it.
func (s *service) fromDotEnv(at *yaml.Node, name string) (value string, isSet bool) {
	value, isSet = s.dotEnv[name]

	hasReference := strings.Contains(value, "${") || strings.Contains(value, `\$`)
	for _, match := range bareReference.FindAllStringSubmatch(value, -1) {
		_, isVariable := s.dotEnv[match[1]] // otherwise the value is probably a password
		hasReference = hasReference || isVariable
	}

	if hasReference && !s.expandsDotEnv {
		s.Note(s.at(at), "the $ in the .env variable %s stays literal, as in Serverless 4, but osls and Serverless 3 expand it: "+
			"with those, write the value without references, or set it in your shell with --trust", name)
	}
	return value, isSet
}
