package wire

import (
	"fmt"
	"regexp"
)

// LogsFolder of a run's storage has what a cluster's workers have logged about the run, as lines of slog's JSON.
const LogsFolder = "logs"

// MaxLogFile bounds a file in LogsFolder, in bytes.
const MaxLogFile = 64 << 10

// LogKey names a file of a worker's log. began, in Unix milliseconds, tells apart the times that the worker came to the run.
func LogKey(worker string, began int64, file int) string {
	return fmt.Sprintf("%s/%s-%013d-%06d.jsonl", LogsFolder, worker, began, file)
}

var logKey = regexp.MustCompile(`^` + LogsFolder + `/([-\w.]+)-\d{13}-\d{6,}\.jsonl$`)

// LogWorker returns the worker of a LogKey, and "" for any other key.
func LogWorker(key string) string {
	if m := logKey.FindStringSubmatch(key); m != nil {
		return m[1]
	}
	return ""
}
