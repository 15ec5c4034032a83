package serverless

import (
	"maps"
	"regexp"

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
