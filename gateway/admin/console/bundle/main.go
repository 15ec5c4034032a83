// Command bundle compiles the console's sources into assets/console.js and assets/console.css. With
// -server it runs a development server with live reload instead, which forwards API requests to a running
// Queues server. Run it in the console's directory.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/evanw/esbuild/pkg/api"
)

func main() {
	server := flag.String("server", "", "serve the sources over the admin port at this `URL`")
	port := flag.Int("port", 9326, "the port on 127.0.0.1 for -server")
	flag.Parse()
	if err := run(*server, *port); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(server string, port int) error {
	o, err := options(".")
	if err != nil {
		return err
	}
	if server != "" {
		return serve(o, server, port)
	}
	o.Write = true
	_, err = build(o)
	return err
}

// options returns the esbuild options that produce the web console's checked-in, minified script and
// styles from the sources in dir.
func options(dir string) (api.BuildOptions, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return api.BuildOptions{}, err
	}

	var licenses []string
	for _, library := range []string{"Preact", "uPlot"} {
		license, err := os.ReadFile(filepath.Join(dir, strings.ToLower(library), "LICENSE"))
		if err != nil {
			return api.BuildOptions{}, err
		}
		licenses = append(licenses, fmt.Sprintf("/* Includes %s.\n\n%s*/", library, license))
	}

	return api.BuildOptions{
		AbsWorkingDir: dir,
		EntryPointsAdvanced: []api.EntryPoint{
			{InputPath: "src/main.tsx", OutputPath: "console"},
			{InputPath: "src/styles/index.css", OutputPath: "console"},
		},
		Alias: map[string]string{
			"preact":       "./preact/preact.js",
			"preact/hooks": "./preact/hooks.js",
			"uplot":        "./uplot/uplot.js",
		},
		// Ignore the JSX runtime that tsconfig.json selects for type checking, because calls to
		// createElement make the compressed bundle 1 KB smaller.
		TsconfigRaw:       "{}",
		JSXFactory:        "createElement",
		JSXFragment:       "Fragment",
		Inject:            []string{"./src/jsx.ts"},
		External:          []string{"/assets/*"},
		Footer:            map[string]string{"js": strings.Join(licenses, "\n")},
		Outdir:            "assets",
		Bundle:            true,
		Format:            api.FormatESModule,
		Target:            api.ES2023,
		MinifyWhitespace:  true,
		MinifyIdentifiers: true,
		MinifySyntax:      true,
	}, nil
}

// build runs esbuild and returns its output. Warnings are treated as errors.
func build(o api.BuildOptions) ([]api.OutputFile, error) {
	result := api.Build(o)
	if problems := append(result.Errors, result.Warnings...); len(problems) > 0 {
		return nil, errors.New(strings.Join(api.FormatMessages(problems, api.FormatMessagesOptions{}), ""))
	}
	return result.OutputFiles, nil
}
