// Package kubernetes follows the pages kubernetes.md and helm-chart.md, with the chart and the image
// in ./dist, in a real cluster of one machine:
//
//	make check SUITE=release/kubernetes
//
// It needs root on Debian. The script "cluster" starts the cluster in namespaces of its own, so
// the machine's network, mounts and settings stay as they are.
package kubernetes
