package cli

import (
	"io"
	"log/slog"

	"github.com/alecthomas/kong"
)

// commands defines the command line. Kong calls these methods of the chosen command:
//
//   - Help, for the text below the usage.
//   - AfterApply, to check the flags. Unlike Validate, it runs once kong has found every
//     required argument, and its errors are printed as they are.
//   - Run, with any of [context.Context], [Env] and [*kong.Context]. A command that
//     embeds [Flags] can take a *session too.
type commands struct {
	Serve serveCommand `cmd:"" help:"Serve SQS, durably: data in ./data or in PostgreSQL, on disk before every response."`
	Dev   devCommand   `cmd:"" help:"Serve SQS for development and tests: temporary data, no fsync, no 60-second rules."`
	clientCommands
	Export  exportCommand  `cmd:"" help:"Print the queues of a running server as a queues file, without secrets."`
	Schema  schemaCommand  `cmd:"" help:"Print the JSON Schema of the queues file, for editors."`
	Import  importCommand  `cmd:"" help:"Convert an ElasticMQ configuration, a CloudFormation or SAM template, or LocalStack init scripts to a queues file."`
	Backup  backupCommand  `cmd:"" help:"Back up a running server: to a file, to a pipe, or on a schedule."`
	Check   checkCommand   `cmd:"" help:"Check a backup, the data folder of a stopped server, or PostgreSQL for damage."`
	Restore restoreCommand `cmd:"" help:"Restore a backup into a new data folder."`
	Migrate migrateCommand `cmd:"" help:"Create or upgrade the schema in PostgreSQL, and grant privileges to roles."`
	Move    moveCommand    `cmd:"" help:"Move the queues and messages of a data folder into PostgreSQL."`
	Renew   renewCommand   `cmd:"" help:"Mark a PostgreSQL database as restored to an earlier state."`
	Keys    keysCommand    `cmd:"" help:"Create, list, disable and remove access keys and tokens."`

	Encryption encryptionCommand `cmd:"" help:"Create, rotate, disable and list the keys that encrypt messages at rest."`

	Policy  policyCommand  `cmd:"" help:"Explain who may do what, and why."`
	Guide   guideCommand   `cmd:"" help:"List the built-in guides, or print one."`
	Bench   benchCommand   `cmd:"" help:"Put load on an SQS server, and measure its throughput and latency."`
	Version versionCommand `cmd:"" help:"Print the version."`

	Health     healthCommand     `cmd:"" help:"Exit with 0 if a server is ready, and with 1 if it is not."`
	Completion completionCommand `cmd:"" help:"Print the completion script for a shell."`
	Complete   completeCommand   `cmd:"" hidden:""`
	Manpage    manCommand        `cmd:"" help:"Print the man page. To read it: queues manpage | man -l -"`

	ShowVersion kong.VersionFlag `name:"version" help:"Print the version."`
}

// off is the value of --admin that disables the admin port.
const off = "off"

// commandLog returns the logger for commands other than the server.
func commandLog(to io.Writer) *slog.Logger { return slog.New(slog.NewTextHandler(to, nil)) }

// clientCommands work on a running server. They use its admin API and nothing else.
type clientCommands struct {
	Ls      listCommand    `cmd:"" help:"List the queues of a running server, worst first."`
	Show    showCommand    `cmd:"" help:"Show a queue with its messages, or one message. Nothing is received."`
	Tail    tailCommand    `cmd:"" help:"Print messages as they are sent to a queue. Nothing is received."`
	Send    sendCommand    `cmd:"" help:"Send a message, or one for each line of the input."`
	Redrive redriveCommand `cmd:"" help:"Resend dead letters, after a dry run."`
	Purge   purgeCommand   `cmd:"" help:"Delete all messages of a queue."`

	Listen      listenCommand      `cmd:"" help:"Post the messages of a queue to a URL until Ctrl-C, and show the responses."`
	Function    functionCommand    `cmd:"" help:"Run a Lambda function on the messages of a queue."`
	Consumers   consumersCommand   `cmd:"" help:"List subscriptions and functions, or show one with its last deliveries."`
	Subscribe   subscribeCommand   `cmd:"" help:"Let the server push the messages of a queue to a URL, or change how it does."`
	Unsubscribe unsubscribeCommand `cmd:"" help:"Delete the subscription of a queue. Its messages stay."`
	Pause       pauseCommand       `cmd:"" help:"Stop the deliveries to a subscription or function."`
	Resume      resumeCommand      `cmd:"" help:"Resume the deliveries, and retry message groups that have stopped."`
	Test        testCommand        `cmd:"" help:"Deliver a test message to a subscription or function."`

	Plan  planCommand  `cmd:"" help:"Show what a queues file would change on a running server."`
	Apply applyCommand `cmd:"" help:"Apply a queues file to a running server. It deletes nothing without --prune."`

	Rewrap rewrapCommand `cmd:"" help:"Wrap a running server's data keys under the newest versions of the encryption keys, so that older ones can be removed."`

	RotateHandles rotateHandlesCommand `cmd:"" help:"Replace the secret that signs a running server's receipt handles. Old handles work for 12 more hours, plus 15 minutes on PostgreSQL."`
}
