// Package testbench serves /test/ on the admin port of "queues dev": what a test needs
// and production must not have. openapi.yaml is the contract.
package testbench
