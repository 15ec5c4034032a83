package manual

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

const head = `.TH QUEUES 1 "" "%s" "User Commands"
.nh
.ad l
.SH NAME
queues \- a message queue server compatible with Amazon SQS and SNS
.SH SYNOPSIS
.B queues
.I command
.RI [ flags ]
.SH DESCRIPTION
`

const foot = `.SH EXIT STATUS
0 on success.
1 if the command failed or found corrupt data.
2 if the command line or the environment is invalid.
3 if a check could not read the data.
.SH SEE ALSO
.B queues help pages
lists the built-in documentation.
`

// Page returns the man page, in roff.
func Page(program *kong.Node, version string) string {
	var p page
	_, _ = fmt.Fprintf(&p, head, escape(version))
	p.text(program.Help)
	p.flags(program.Flags)
	p.WriteString(".SH COMMANDS\n")
	p.commands(program)
	return p.String() + foot
}

type page struct{ strings.Builder }

func (p *page) commands(parent *kong.Node) {
	var previous *kong.Node
	for _, c := range parent.Children {
		if c.Hidden {
			continue
		}

		p.WriteString(".SS " + escape(c.FullPath()))
		for _, argument := range c.Positional {
			p.WriteString(" " + escape(argument.Summary()))
		}
		p.WriteString("\n")

		p.text(c.Help + "\n" + c.Detail)
		for _, argument := range c.Positional {
			p.item(argument.Summary(), argument.Help)
		}

		if previous != nil && len(c.Flags) > 1 && slices.EqualFunc(c.Flags, previous.Flags, sameFlag) {
			p.WriteString(".PP\n")
			p.text("It has the same flags as " + previous.FullPath() + ".")
		} else {
			p.flags(c.Flags)
			previous = c
		}

		p.commands(c)
	}
}

func sameFlag(a, b *kong.Flag) bool { return a.Name == b.Name && a.Help == b.Help }

func (p *page) flags(flags []*kong.Flag) {
	for _, flag := range flags {
		if flag.Hidden {
			continue
		}

		help := flag.Help
		if strings.HasPrefix(flag.Tag.Default, "${") {
			// This default depends on the machine, and the page is read on another one.
			help = strings.ReplaceAll(help, flag.Default, "automatic")
		}
		if len(flag.Envs) > 0 {
			help += " Variable: " + strings.Join(flag.Envs, ", ") + "."
		}

		label := flag.String()
		if flag.Tag.Negatable != "" {
			label += ", --no-" + flag.Name
		}
		p.item(label, help)
	}
}

func (p *page) item(name, help string) {
	_, _ = fmt.Fprintf(p, ".TP\n\\fB%s\\fR\n", escape(name))
	p.text(help)
}

// text writes each line of s as a paragraph. \& stops roff from treating a leading dot as a command.
func (p *page) text(s string) {
	separator := ""
	for line := range strings.Lines(s) {
		if line = strings.TrimSpace(line); line != "" {
			_, _ = fmt.Fprintf(p, "%s\\&%s\n", separator, escape(line))
			separator = ".sp\n"
		}
	}
}

// escape keeps roff from changing characters that readers copy into a shell.
func escape(s string) string {
	return strings.NewReplacer(`\`, `\e`, "-", `\-`, `"`, `\(dq`, "'", `\(aq`, "`", `\(ga`, "^", `\(ha`, "~", `\(ti`).Replace(s)
}
