// Demo serves the console over the made-up shop of package world, until it is
// interrupted. SIGUSR1 fixes the shop's receivers.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"queues/cmd/queues/server"
	"queues/integration/console/world"
)

func main() {
	var c server.Config
	flag.StringVar(&c.Listen, "listen", "127.0.0.1:0", "address of the SQS API")
	flag.StringVar(&c.Admin, "admin", "127.0.0.1:0", "address of the console")
	flag.Parse()
	if err := run(c); err != nil {
		fmt.Fprintln(os.Stderr, "demo:", err)
		os.Exit(1)
	}
}

func run(c server.Config) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	fmt.Println("Playing the last hour.")
	w, err := world.New(ctx, c)
	if err != nil {
		return err
	}
	fix, release := signal.NotifyContext(ctx, syscall.SIGUSR1)
	defer release()
	context.AfterFunc(fix, w.Mend)
	fmt.Printf("console  %s\nSQS      %s\nkill -USR1 %d fixes the receivers.\n", w.Console, w.Endpoint, os.Getpid())
	return errors.Join(w.Live(ctx), w.Close())
}
