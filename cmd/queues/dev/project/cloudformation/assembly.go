package cloudformation

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/draft"
	"queues/engine"
	"queues/engine/base/configfile"
)

// artifact is an entry of a cloud assembly's manifest.json. The npm package
// @aws-cdk/cloud-assembly-schema defines the format.
type artifact struct {
	Type string
	// Environment has the form aws://ACCOUNT/REGION.
	Environment string
	Properties  struct {
		TemplateFile  string            // of a stack
		StackName     string            // of a stack
		Parameters    map[string]string // of a stack
		DirectoryName string            // of a stage
		File          string            // of an asset manifest
	}
}

// ReadAssembly is like [Read] for all stacks and stages of the CDK cloud assembly whose
// manifest.json is at manifestPath. Each stack keeps its account and region. The first stack with
// queues or topics that specifies them sets d.Home, which also applies to environment-agnostic stacks.
func ReadAssembly(d *draft.Draft, manifestPath string, parameters map[string]string) {
	all := newDeployment(d, manifestPath, parameters)
	all.isAssembly = true
	stacks, err := all.readManifest(manifestPath)
	if err == nil && len(stacks) == 0 {
		err = errors.New("it has no stacks")
	}
	if err != nil {
		d.Fail(draft.Place{File: manifestPath}, `run "cdk synth", because the cloud assembly is missing or incomplete: %v`, err)
		return
	}

	for _, t := range stacks {
		if d.Home == (engine.Namespace{}) && mayUseMessaging(t.root) {
			d.Home = t.home
		}
	}
	for _, t := range stacks {
		t.home.Account = cmp.Or(t.home.Account, d.Namespace().Account)
		t.home.Region = cmp.Or(t.home.Region, d.Namespace().Region)
		all.add(t)
	}

	all.read()
	all.rejectUnusedParameters()
}

// mayUseMessaging reports whether a template declares an SQS or SNS resource, an event source mapping or a
// nested stack. This distinguishes an application's stacks from stacks such as a certificate in us-east-1.
func mayUseMessaging(root *yaml.Node) bool {
	for _, resource := range configfile.Fields(configfile.Field(root, "Resources")) {
		kind := configfile.Text(resource, "Type")
		if isMessagingType(kind) || kind == mappingType || kind == stackType {
			return true
		}
	}
	return false
}

// readManifest returns the stacks of an assembly and its stages, ordered by artifact ID.
func (d *deployment) readManifest(path string) ([]*template, error) {
	at := draft.Place{File: path}
	defer d.Leave()
	if !d.Enter(at) {
		return nil, errLimit
	}

	var manifest struct {
		Artifacts map[string]artifact
		Missing   []struct{ Key string }
	}
	if err := d.readJSON(path, &manifest); err != nil {
		return nil, err
	}
	for _, lookup := range manifest.Missing {
		d.Note(at, "the templates contain a dummy value, because the CDK has not looked up %s", lookup.Key)
	}

	var stacks []*template
	assets := map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(manifest.Artifacts)) {
		a := manifest.Artifacts[id]
		switch a.Type {
		case "aws:cloudformation:stack":
			file := at.Beside(a.Properties.TemplateFile)
			root, err := d.parseFile(file)
			if err != nil {
				return nil, err
			}

			name := cmp.Or(a.Properties.StackName, id)
			stacks = append(stacks, &template{
				path:       file,
				root:       root,
				name:       name,
				prefix:     name + "-",
				home:       a.namespace(),
				configured: a.Properties.Parameters,
				assets:     assets,
			})
		case "cdk:cloud-assembly":
			stage, err := d.readManifest(filepath.Join(at.Beside(a.Properties.DirectoryName), "manifest.json"))
			if err != nil {
				return nil, err
			}
			stacks = append(stacks, stage...)
		case "cdk:asset-manifest":
			if err := d.readAssets(at.Beside(a.Properties.File), assets); err != nil {
				return nil, err
			}
		}
	}

	return stacks, nil
}

// namespace returns a stack's account and region. Each is empty unless the stack specifies it.
func (a artifact) namespace() (n engine.Namespace) {
	account, region, _ := strings.Cut(strings.TrimPrefix(a.Environment, "aws://"), "/")
	if engine.IsAccount(account) {
		n.Account = account
	}
	if region != "unknown-region" {
		n.Region = region
	}
	return n
}

// readAssets adds the paths in an asset manifest to assets, by hash.
func (d *deployment) readAssets(path string, assets map[string]string) error {
	var manifest struct {
		Files map[string]struct{ Source struct{ Path string } }
	}
	err := d.readJSON(path, &manifest)
	if errors.Is(err, fs.ErrNotExist) { // the templates' metadata usually has the same paths
		return nil
	}
	if err != nil {
		return err
	}

	for hash, file := range manifest.Files {
		assets[hash] = file.Source.Path
	}
	return nil
}

func (d *deployment) readJSON(path string, into any) error {
	read := d.ReadManifest
	if read == nil {
		read = d.ReadFile
	}

	data, err := read(path)
	if err != nil {
		return err
	}

	if !d.Spend(draft.Place{File: path}, len(data)/8) {
		return errLimit
	}
	if err := json.Unmarshal(data, into); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

var assetHash = regexp.MustCompile(`[0-9a-f]{64}`)

func assetMetadata(resource *yaml.Node) string {
	return configfile.Text(resource, "Metadata", "aws:asset:path")
}

// assetPath returns the path from which the CDK would upload a resource's code or template to
// location, or "". Only the CDK's CLI turns on the metadata, so the asset manifest is the fallback.
func (t *template) assetPath(resource, location *yaml.Node) string {
	if path := assetMetadata(resource); path != "" || location == nil {
		return path
	}
	for n := range configfile.Nodes(location) {
		if path := t.assets[assetHash.FindString(n.Value)]; path != "" {
			return path
		}
	}
	return ""
}
