package config

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pupil/internal/base/nearest"
)

const (
	flagLogLevel  = "log-level"
	flagLogFormat = "log-format"

	formatText = "text"
	formatJSON = "json"
)

func addLogFlags(f *pflag.FlagSet) {
	f.Var(&choice{"info", []string{"debug", "info", "warn", "error"}}, flagLogLevel,
		"minimum log level: debug, info, warn or error")
	f.Var(&choice{formatText, []string{formatText, formatJSON}}, flagLogFormat, "log format: text or json")
}

// Logger returns the logger that --log-level and --log-format describe. It writes to the command's standard error.
func Logger(cmd *cobra.Command) (*slog.Logger, error) {
	level, format := cmd.Flag(flagLogLevel), cmd.Flag(flagLogFormat)
	if level == nil || format == nil {
		return nil, fmt.Errorf("logger: %s has no log flags; call AddFlags on its root", cmd.CommandPath())
	}
	var least slog.Level
	if err := least.UnmarshalText([]byte(level.Value.String())); err != nil {
		return nil, err
	}
	options := &slog.HandlerOptions{Level: least}
	if format.Value.String() == formatJSON {
		return slog.New(slog.NewJSONHandler(cmd.ErrOrStderr(), options)), nil
	}
	return slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), options)), nil
}

// choice is a flag that takes one of a few words.
type choice struct {
	word  string
	known []string
}

var _ pflag.Value = (*choice)(nil)

// String returns the word.
func (c *choice) String() string { return c.word }

// Type names the value in the help.
func (c *choice) Type() string { return "word" }

// Set takes a word, if it is known.
func (c *choice) Set(word string) error {
	if slices.Contains(c.known, word) {
		c.word = word
		return nil
	}
	advice := "give one of " + strings.Join(c.known, ", ")
	if near := nearest.Word(word, c.known); near != "" {
		advice = "the nearest is " + near + "; " + advice
	}
	return fmt.Errorf("unknown word; %s", advice)
}
