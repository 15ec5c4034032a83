// Package platforms tests a built program for what differs between systems: locks, syncs,
// paths, error numbers, signals and child processes. It needs only Go, and no C compiler:
//
//	make roundtrip-test BINARY=dist/queues
//	make roundtrip-test BINARY=dist/queues-arm64 LAUNCHER=qemu-aarch64
//
// "make platforms-test" builds for every platform on Linux, and runs these tests and the
// store's under wine and qemu. The script "run" in this folder does that.
package platforms
