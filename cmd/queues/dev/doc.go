// Package dev builds the server of "queues dev" on top of package server, which knows nothing about it.
//
// [Config.Build] works in two steps. First it turns a project (project.go) and the settings of the
// replaced emulator (emulate*.go) into an ordinary server configuration. Then it sets the server's hooks
// (session.go), which add the test bench, forwarding to other emulators, the development image's init
// hooks, and --run-functions with the project's tables and buckets.
package dev
