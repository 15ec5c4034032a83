// Package projects runs the same application as a CDK, a SAM and a Serverless project under
// "queues dev . --run-functions". The real CDK synthesizes the first. A second application writes
// to its tables and its bucket in the real moto and MiniStack. Run the tests with make check SUITE=dev/projects.
package projects
