package command

import (
	"io"
	"strings"
	"testing"
)

func TestShrinkRefusals(t *testing.T) {
	for flags, want := range map[string]string{
		"--teacher m --shrink 1":               "below 1",
		"--teacher m --shrink NaN":             "below 1",
		"--teacher m --shrink -1":              "above 0",
		"--teacher m --shrink --max-ms=2":      "or auto",
		"--shrink 50%":                         "name it with --teacher",
		"--teacher m.npy --shrink auto":        "needs a network",
		"--teacher m --shrink 0.5 --small":     "leave out --small",
		"--teacher m --shrink 0.5 --task tags": "keeps the teacher's outputs",
		"--chip ESP32S3":                       "add a limit",
		"--chip rp2040 --ram 1MB":              "only the kernels of esp32-s3",
		"--teacher m --shrink 0.5 --ram 1MB":   "use --integer",
		"--flash 500":                          "such as 500kB",
		"--flash 1MB --small":                  "leave out --small",
		"--flash 1MB --integer=false":          "limit an integer network",
	} {
		cmd := initCommand()
		cmd.SetOut(io.Discard)
		cmd.SetErr(io.Discard)
		cmd.SetArgs(strings.Fields("photos job " + flags))
		if err := cmd.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", flags, err)
		}
	}
}
