// Package cluster tests the Helm chart on a real Kubernetes API server, with etcd and Helm running as processes on loopback. Only the Job controller and
// the scheduler act on the objects, with a simulated node; package check tests what the pods would do, with the real programs.
//
// It is a module of its own: go.mod lists the programs as tools, all of one set of versions, so that they are built together and
// share what is compiled.
//
//	make e2e-k8s
package cluster
