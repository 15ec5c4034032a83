package keyring

import "queues/engine/configfile"

// template is a file without principals.
const template = `# Who may use the server, and with which keys. "queues keys" changes this file and
# keeps what you write into it. Only root may do something without a policy, which
# is written as for an IAM user, in YAML or JSON:
#
#    policies:
#      - Version: "2012-10-17"
#        Statement:
#          - Effect: Allow
#            Action: [sqs:ReceiveMessage, sqs:DeleteMessage]
#            Resource: arn:aws:sqs:*:000000000000:jobs
principals:
`

// change edits a file, creating it if create is set, and returns the new contents.
func change(path string, create bool, edit func(*document) error) (*reader, error) {
	start, after := "", newReader(path)
	if create {
		start = template
	}
	err := configfile.Change(path, start, func(data []byte) ([]byte, error) {
		d, err := newDocument(path, data)
		if err != nil {
			return nil, err
		}
		if err := edit(d); err != nil {
			return nil, err
		}
		if data, err = d.text(); err != nil {
			return nil, err
		}
		_, err = after.read(data)
		return data, err
	})
	return after, err
}
