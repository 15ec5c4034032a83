package project

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"queues/compat/queuefile"
	"queues/engine"
)

const (
	idKey       = "AttributeDefinitions: [{AttributeName: id, AttributeType: S}], KeySchema: [{AttributeName: id, KeyType: HASH}]"
	simpleTable = "{Type: AWS::Serverless::SimpleTable}"
	plainBucket = "{Type: AWS::S3::Bucket}"
)

// readWithTables reads a project as --run-functions does. files has pairs of a name and a text, beginning
// with the source. The shell has the variables of [options].
func readWithTables(t *testing.T, files ...string) Result {
	t.Helper()
	tree := fstest.MapFS{}
	for i := 0; i < len(files); i += 2 {
		tree[files[i]] = &fstest.MapFile{Data: []byte(files[i+1])}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, tree); err != nil {
		t.Fatal(err)
	}

	o := options()
	o.ReadTablesAndBuckets = true
	o.Directory = dir
	r, err := Read(filepath.Join(dir, files[0]), o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func templateWith(resources ...string) string {
	return "Resources:\n  " + strings.Join(resources, "\n  ") + "\n"
}

// workerWith returns a queue, and a function with the given Environment.
func workerWith(environment string) string {
	return "Jobs: {Type: AWS::SQS::Queue, Properties: {QueueName: Jobs}}\n  " +
		"Worker: {Type: AWS::Serverless::Function, Properties: {Runtime: nodejs22.x, Handler: a.run, " +
		"Events: {Job: {Type: SQS, Properties: {Queue: !GetAtt Jobs.Arn}}}, Environment: " + environment + "}}"
}

func tableAndBucketNames(file *queuefile.File) (names []string) {
	for _, table := range file.Tables {
		names = append(names, table.Name)
	}
	for _, bucket := range file.Buckets {
		names = append(names, bucket.Name)
	}
	return names
}

func TestTablesKeepOnlyTheirKeysAndIndexes(t *testing.T) {
	r := readWithTables(t, "template.yaml", `
Parameters: {Capacity: {Type: Number}}
Conditions: {Always: !Equals [a, a], Never: !Equals [a, b]}
Resources:
  Default: {Type: AWS::Serverless::SimpleTable}
  Numbered: {Type: AWS::Serverless::SimpleTable, Properties: {PrimaryKey: {Name: number, Type: Number}}}
  Disabled: {Type: AWS::Serverless::SimpleTable, Condition: Never}
  Global:
    Type: AWS::DynamoDB::GlobalTable
    Properties:
      Replicas: [{Region: eu-west-1}]
      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]
      KeySchema: [{AttributeName: id, KeyType: HASH}]
      LocalSecondaryIndexes: !If [Always, [{IndexName: local, Projection: {ProjectionType: ALL}}], !Ref AWS::NoValue]
      GlobalSecondaryIndexes:
        - !If [Never, {IndexName: omitted}, !Ref AWS::NoValue]
        - Fn::If:
            - Always
            - IndexName: global
              KeySchema: [{AttributeName: id, KeyType: HASH}]
              Projection: {ProjectionType: INCLUDE, NonKeyAttributes: [price]}
              OnDemandThroughput: {MaxReadRequestUnits: !Ref Capacity}
            - !Ref AWS::NoValue`)

	home := engine.Namespace{Account: "000000000000", Region: "us-east-1"}
	keyed := func(name, keyType string) queuefile.TableSchema {
		return queuefile.TableSchema{
			AttributeDefinitions: []queuefile.TableAttribute{{AttributeName: name, AttributeType: keyType}},
			KeySchema:            []queuefile.TableKey{{AttributeName: name, KeyType: "HASH"}},
		}
	}
	indexed := keyed("id", "S")
	indexed.LocalSecondaryIndexes = []queuefile.TableIndex{{IndexName: "local", Projection: queuefile.TableProjection{ProjectionType: "ALL"}}}
	indexed.GlobalSecondaryIndexes = []queuefile.TableIndex{{
		IndexName:  "global",
		KeySchema:  indexed.KeySchema,
		Projection: queuefile.TableProjection{ProjectionType: "INCLUDE", NonKeyAttributes: []string{"price"}},
	}}
	want := []queuefile.Table{
		{Namespace: home, Name: "Default", Schema: keyed("id", "S")},
		{Namespace: home, Name: "Numbered", Schema: keyed("number", "N")},
		{Namespace: home, Name: "Global", Schema: indexed},
	}

	if diff := cmp.Diff(want, r.File.Tables); diff != "" {
		t.Errorf("tables from Read (-want +got):\n%s", diff)
	}
	if len(r.Notes) > 0 || r.Skipped > 0 {
		t.Errorf("Read returned the notes %v and skipped %d resources, want neither", r.Notes, r.Skipped)
	}
}

func TestNamesOfTablesAndBuckets(t *testing.T) {
	const hash = "-[0-9a-f]{8}"
	for _, tc := range []struct {
		name      string
		resources []string
		want      string
	}{
		{
			name:      "GivenNamesAreKept",
			resources: []string{"A: {Type: AWS::DynamoDB::Table, Properties: {TableName: X, " + idKey + "}}", "B: {Type: AWS::S3::Bucket, Properties: {BucketName: My_Files}}"},
			want:      "X My_Files",
		},
		{
			name:      "BucketIsLowercase",
			resources: []string{"My_Rows: " + simpleTable, "My_Files: " + plainBucket},
			want:      "My_Rows my-files",
		},
		{
			name:      "TooShort",
			resources: []string{"DB: " + simpleTable, "S3: " + plainBucket},
			want:      "DB" + hash + " s3" + hash,
		},
		{
			name:      "TooLong",
			resources: []string{strings.Repeat("A", 64) + ": " + plainBucket},
			want:      "a{54}" + hash,
		},
		{
			name:      "DifferOnlyInCase",
			resources: []string{"Files: " + plainBucket, "FILES: " + plainBucket},
			want:      "files" + hash + " files" + hash,
		},
		{
			name:      "TakenByAGivenName",
			resources: []string{"Rows: " + simpleTable, "Other: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: Rows}}"},
			want:      "Rows" + hash + " Rows",
		},
		{
			name:      "NestedStack",
			resources: []string{"Files: " + plainBucket, "Inner: {Type: AWS::CloudFormation::Stack, Properties: {TemplateURL: inner.yaml}}"},
			want:      "files inner-files",
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			files := []string{"template.yaml", templateWith(tc.resources...), "inner.yaml", templateWith("Files: " + plainBucket)}
			got := tableAndBucketNames(readWithTables(t, files...).File)
			again := tableAndBucketNames(readWithTables(t, files...).File)

			if !regexp.MustCompile("^" + tc.want + "$").MatchString(strings.Join(got, " ")) {
				t.Errorf("Read gave the names %q, want %s", got, tc.want)
			}
			if len(got) == 2 && got[0] == got[1] {
				t.Errorf("Read gave the names %q, want different names", got)
			}
			if !cmp.Equal(got, again) {
				t.Errorf("Read gave the names %q and then %q, want the same names", got, again)
			}
		})
	}
}

func TestShellOverridesOnlyInventedNames(t *testing.T) {
	// The shell sets STAGE and API_PORT.
	const variables = "{STAGE: !Sub '${Files}/in', API_PORT: !Ref Named, ROWS: !Ref Rows, ARN: !GetAtt Rows.Arn}"
	for _, environment := range []string{"{Variables: " + variables + "}", "{Variables: !If [Always, " + variables + ", {}]}"} {
		r := readWithTables(t, "template.yaml", "Conditions: {Always: !Equals [a, a]}\n"+templateWith(
			workerWith(environment),
			"Rows: "+simpleTable,
			"Files: "+plainBucket,
			"Named: {Type: AWS::S3::Bucket, Properties: {BucketName: given}}"))

		want := map[string]string{"API_PORT": "given", "ROWS": "Rows", "ARN": "arn:aws:dynamodb:us-east-1:000000000000:table/Rows"}
		if diff := cmp.Diff(want, r.File.Queues["Jobs"].Functions["Worker"].Environment); diff != "" {
			t.Errorf("variables from %s (-want +got):\n%s", environment, diff)
		}
		if len(r.Notes) != 1 || !strings.Contains(r.Notes[0].Text, "inherits STAGE from your shell") {
			t.Errorf("Read returned the notes %v, want only one about STAGE", r.Notes)
		}
	}
}

func TestUnusableTableOrBucketIsOnlyAWarning(t *testing.T) {
	const head = "Parameters: {Name: {Type: String}}\nConditions: {Unknown: !Equals [!Ref Name, a]}\n"
	for resource, want := range map[string]string{
		"{Type: AWS::DynamoDB::Table}": "cannot create the table Broken: the property AttributeDefinitions is required",
		"{Type: AWS::DynamoDB::Table, Properties: {GlobalSecondaryIndexes: a, " + idKey + "}}":    "wrong type",
		"{Type: AWS::Serverless::SimpleTable, Properties: {PrimaryKey: {Name: id, Type: Float}}}": "String, Number or Binary",
		"{Type: AWS::Serverless::SimpleTable, Properties: {TableName: !Ref Name}}":                "--parameter Name=VALUE",
		"{Type: AWS::S3::Bucket, Condition: Unknown}":                                             "skipped Broken: a parameter has no value",
		"{Type: AWS::S3::Bucket, Properties: {BucketName: files/key}}":                            `cannot create the bucket Broken: "files/key" is not`,
		"{Type: AWS::S3::Bucket, Properties: {BucketName: 'files?acl'}}":                          "is not the name of a bucket",
	} {
		r := readWithTables(t, "template.yaml", head+templateWith("Broken: "+resource, "Rows: "+simpleTable))

		if got := tableAndBucketNames(r.File); !cmp.Equal(got, []string{"Rows"}) {
			t.Errorf("with %s, Read found %q, want only Rows", resource, got)
		}
		if notes := fmt.Sprint(r.Notes); !strings.Contains(notes, want) {
			t.Errorf("with %s, Read returned the notes %s, want %q", resource, notes, want)
		}
	}
}

func TestS3EventsOfAServiceDeclareBuckets(t *testing.T) {
	r := readWithTables(t, "serverless.yml", `service: shop
provider: {name: aws, s3: {configured: {name: other-name}}}
functions:
  resize:
    handler: a.run
    events:
      - s3: photos
      - s3: {bucket: photos, event: "s3:ObjectRemoved:*"}
      - s3: {bucket: "${self:service}-films"}
      - s3: {bucket: foreign, existing: true}
      - s3: {bucket: configured}
      - s3: my-scans
resources:
  Resources: {S3BucketMyscans: {Type: "AWS::S3::Bucket"}, Extended: {Type: "AWS::S3::Bucket"}}
  extensions: {Extended: {Properties: {BucketName: extended-name}}}`)

	want := []string{"my-scans", "extended-name", "photos", "shop-films", "other-name"}
	if diff := cmp.Diff(want, tableAndBucketNames(r.File)); diff != "" {
		t.Errorf("buckets from Read (-want +got):\n%s", diff)
	}
}

func TestLiftDeclaresTablesAndBuckets(t *testing.T) {
	r := readWithTables(t, "serverless.yml", `service: shop
provider: {name: aws}
constructs:
  jobs:
    type: queue
    worker:
      handler: a.run
      environment: {FILES: "${construct:files.bucketName}", ROWS: "${construct:rows.tableName}"}
  files: {type: storage}
  named: {type: storage, extensions: {bucket: {Properties: {BucketName: given}}}}
  rows: {type: database/dynamodb-single-table, gsiCount: 2, localSecondaryIndexes: true}`)

	if diff := cmp.Diff([]string{"rows-table", "files-bucket", "given"}, tableAndBucketNames(r.File)); diff != "" {
		t.Fatalf("names from Read (-want +got):\n%s", diff)
	}

	got := r.File.Queues["shop-dev-jobs"].Functions["shop-dev-jobsWorker"].Environment
	if diff := cmp.Diff(map[string]string{"FILES": "files-bucket", "ROWS": "rows-table"}, got); diff != "" {
		t.Errorf("the worker's variables (-want +got):\n%s", diff)
	}

	schema := fmt.Sprint(r.File.Tables[0].Schema)
	for _, want := range []string{"[{PK HASH} {SK RANGE}]", "{GSI-2 [{GSI-2-PK HASH} {GSI-2-SK RANGE}] {ALL", "{LSI-5 [{PK HASH} {LSI-5-SK RANGE}]", "{LSI-5-SK S}"} {
		if !strings.Contains(schema, want) {
			t.Errorf("the table has the schema %s, want %s", schema, want)
		}
	}
}

func TestTableInAStackOfItsOwn(t *testing.T) {
	r := readWithTables(t,
		"worker.yaml", templateWith(workerWith("{Variables: {ROWS: !ImportValue rows}}")),
		"data.yaml", templateWith("Rows: {Type: AWS::DynamoDB::Table, Properties: {"+idKey+"}}")+"Outputs: {Rows: {Value: !Ref Rows, Export: {Name: rows}}}")

	variable := r.File.Queues["Jobs"].Functions["Worker"].Environment["ROWS"]
	if got := tableAndBucketNames(r.File); !cmp.Equal(got, []string{"Rows"}) || variable != "Rows" {
		t.Errorf("Read found the tables %q and set ROWS=%q, want Rows for both", got, variable)
	}
}
