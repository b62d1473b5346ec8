// Package check tests the deployment files: the Helm chart, the container images, the compose file and the systemd units. It is a separate module, so
// that the programs do not depend on the Helm and Kubernetes libraries.
//
// The chart is rendered with Helm's engine for a matrix of values; each object is decoded strictly into the type of its
// API, and held to rules: Kubernetes' restricted standard, limits, probes, selectors, hosts, certificates, and that what is named exists. The flags that it
// gives are looked up in the programs' own help. Then the containers run as processes, with the files, variables and arguments that Kubernetes would give
// them: three coordinators and two workers with mutual TLS are probed and scraped, pass helm test, train a job and end by SIGTERM, and both stores pass
// package storagetest. The libraries of compose
// and BuildKit, and systemd-analyze, read the other files.
//
//	make chart
package check
