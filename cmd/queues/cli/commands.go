package cli

import (
	"io"
	"log/slog"

	"github.com/alecthomas/kong"
)

// commands defines the command line. The help shows the groups, and the commands in each, in
// this order. The tag "suggest" has words that a user may type in place of a command.
//
// Kong calls these methods of the chosen command:
//
//   - Help, for the text below the usage.
//   - AfterApply, to check the flags. Unlike Validate, it runs once kong has found every
//     required argument, and its errors are printed as they are.
//   - Run, with any of [context.Context], [Env] and [*kong.Context]. A command that
//     embeds [Flags] can take a *session too, and then uses the admin API and nothing else.
type commands struct {
	Dev    devCommand    `cmd:"" group:"Server" suggest:"start up console" help:"Start a development server, which discards its data on exit."`
	Serve  serveCommand  `cmd:"" group:"Server" suggest:"server" help:"Start a production server, which stores its data on disk or in PostgreSQL."`
	Env    envCommand    `cmd:"" group:"Server" help:"Print the environment variables that point the AWS CLI and SDKs at a server."`
	Status statusCommand `cmd:"" group:"Server" suggest:"health ping" help:"Check whether a server is ready, and list its current problems."`

	List   listCommand   `cmd:"" group:"Queues" suggest:"list-queues" help:"List queues, starting with those that need attention."`
	Create createCommand `cmd:"" group:"Queues" suggest:"create-queue" help:"Create a queue."`
	Show   showCommand   `cmd:"" group:"Queues" suggest:"peek" help:"Show a queue and its messages, or a single message, without receiving anything."`
	Update updateCommand `cmd:"" group:"Queues" help:"Change the settings and tags of a queue."`
	Delete deleteCommand `cmd:"" group:"Queues" suggest:"delete-queue" help:"Delete a queue and its messages."`
	Purge  purgeCommand  `cmd:"" group:"Queues" suggest:"clear purge-queue" help:"Delete all messages in a queue, or selected messages."`
	Pause  pauseCommand  `cmd:"" group:"Queues" suggest:"hold" help:"Stop delivering a queue's messages to all of its consumers."`
	Resume resumeCommand `cmd:"" group:"Queues" suggest:"unpause" help:"Resume delivering the messages of a paused queue."`

	Send    sendCommand    `cmd:"" group:"Messages" suggest:"load send-message" help:"Send messages to a queue."`
	Receive receiveCommand `cmd:"" group:"Messages" suggest:"get recv receive-message" help:"Receive messages from a queue and print them."`
	Tail    tailCommand    `cmd:"" group:"Messages" suggest:"watch logs" help:"Print messages as they are sent to a queue, without receiving them."`
	Redrive redriveCommand `cmd:"" group:"Messages" suggest:"resend move retry replay dlq" help:"Move messages from a dead-letter queue back to their source queue."`
	Run     runCommand     `cmd:"" group:"Messages" suggest:"function lambda listen" help:"Process a queue's messages with a Lambda handler, a command or an HTTP endpoint."`

	Topic    topicCommand    `cmd:"" group:"Commands" suggest:"sns" help:"Manage SNS topics and publish messages."`
	Consumer consumerCommand `cmd:"" group:"Commands" suggest:"webhook" help:"Manage the push subscriptions and functions that consume queues."`
	Alarm    alarmCommand    `cmd:"" group:"Commands" suggest:"alert alerts" help:"Manage alarms and the channels that they notify."`
	Config   configCommand   `cmd:"" group:"Commands" help:"Manage queues, topics and alarms with a configuration file."`
	Migrate  migrateCommand  `cmd:"" group:"Commands" suggest:"upstream" help:"Migrate live queues from Amazon SQS (preview)."`
	Backup   backupCommand   `cmd:"" group:"Commands" help:"Create, verify and restore backups."`
	Key      keyCommand      `cmd:"" group:"Commands" suggest:"token" help:"Manage access keys and tokens."`
	Admin    adminCommand    `cmd:"" group:"Commands" help:"Perform occasional maintenance tasks."`

	Help       helpCommand       `cmd:"" group:"Help" suggest:"guide docs" help:"Show help for a command, or read a page of the documentation."`
	Version    versionCommand    `cmd:"" group:"Help" help:"Print the version."`
	Completion completionCommand `cmd:"" group:"Help" help:"Print the completion script for a shell."`
	Complete   completeCommand   `cmd:"" hidden:""`

	ShowVersion kong.VersionFlag `name:"version" help:"Print the version."`
}

// aliases maps a command's name to its alternative names, at every level of the tree.
var aliases = map[string][]string{
	"list":     {"ls"},
	"delete":   {"rm"},
	"create":   {"add"},
	"show":     {"view", "inspect"},
	"update":   {"edit"},
	"topic":    {"topics"},
	"consumer": {"consumers"},
	"alarm":    {"alarms"},
	"channel":  {"channels"},
	"config":   {"configs"},
	"backup":   {"backups"},
	"key":      {"keys"},
}

// allCommands returns the visible commands below parent, at every level.
func allCommands(parent *kong.Node) (all []*kong.Node) {
	for _, command := range parent.Children {
		if !command.Hidden {
			all = append(all, command)
			all = append(all, allCommands(command)...)
		}
	}
	return all
}

// addAliases makes a parser accept the [aliases].
func addAliases(parser *kong.Kong) error {
	for _, command := range allCommands(parser.Model.Node) {
		command.Aliases = aliases[command.Name]
	}
	return nil
}

// removeAliases undoes [addAliases], because kong would otherwise print the aliases in the middle
// of usage lines, as in "queues key (keys) list (ls)".
func removeAliases(program *kong.Node) {
	for _, command := range allCommands(program) {
		command.Aliases = nil
	}
}

// off is the value of --admin that disables the admin port.
const off = "off"

// commandLog returns the logger for commands other than the server.
func commandLog(to io.Writer) *slog.Logger { return slog.New(slog.NewTextHandler(to, nil)) }
