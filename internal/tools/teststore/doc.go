// Package teststore starts real S3-compatible stores for tests: versitygw, which is light, and MinIO, which users run. Each
// is a process alongside the test, on loopback, with keys of its own. What is missing is installed once and kept outside of the
// tree, in ~/.cache/pupil/tools.
package teststore
