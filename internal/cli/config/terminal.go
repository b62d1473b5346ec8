package config

import (
	"io"
	"os"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"pupil/internal/base/plain"
	"pupil/internal/base/progress"
	"pupil/internal/base/system"
)

// shown is a terminal whose output is sanitised.
type shown struct {
	plain.Writer
	terminal *os.File
}

// guard replaces control characters in output that goes to a terminal. Other output is unchanged.
func guard(root *cobra.Command) {
	if f, ok := Terminal(root.OutOrStdout()); ok {
		root.SetOut(shown{plain.Writer{To: f}, f})
	}
	if f, ok := Terminal(root.ErrOrStderr()); ok {
		root.SetErr(shown{plain.Writer{To: f}, f})
	}
}

// Terminal returns the terminal behind a command's output, if there is one.
func Terminal(w io.Writer) (*os.File, bool) {
	if s, ok := w.(shown); ok {
		return s.terminal, true
	}
	f, ok := w.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return f, false
	}
	system.DrawOn(f)
	return f, true
}

// Meter shows progress on a command's output; see progress.New.
func Meter(w io.Writer, what, unit string) *progress.Meter {
	f, terminal := Terminal(w)
	if terminal {
		w = f
	}
	return progress.New(w, terminal, what, unit)
}
