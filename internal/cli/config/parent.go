package config

import (
	"encoding/json"
	"io"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"pupil/internal/base/plain"
)

// parentVariable is set by the Python package, for the commands that it starts.
const parentVariable = "PUPIL_INTERNAL_PARENT"

// serveParent makes a command fit to be run by the Python package, if it is. Its standard error becomes lines of JSON. When its standard input ends, as
// it does if Python is killed, the command is interrupted.
func serveParent(root *cobra.Command) {
	if os.Getenv(parentVariable) == "" {
		return
	}
	os.Unsetenv(parentVariable) // the command's own children have another parent
	OutlivePipes()
	root.SetErr(&parent{lines: json.NewEncoder(os.Stderr)})
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		if self, err := os.FindProcess(os.Getpid()); err == nil {
			_ = self.Signal(syscall.SIGTERM)
		}
	}()
}

// parent takes what a command has to tell its user.
type parent struct {
	mu    sync.Mutex
	lines *json.Encoder
	shown time.Time // the last progress
}

func (p *parent) send(message map[string]any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	_ = p.lines.Encode(message) // if the parent is gone, there is nobody to tell
}

func (p *parent) Write(text []byte) (int, error) {
	var safe strings.Builder
	n, err := plain.Writer{To: &safe}.Write(text)
	p.send(map[string]any{"text": safe.String()})
	return n, err
}

// Fail takes the error that ends the command.
func (p *parent) Fail(message string) { p.send(map[string]any{"error": message}) }

// Report takes a result that the command otherwise gives only as text.
func (p *parent) Report(name string, value any) {
	p.send(map[string]any{"report": map[string]any{name: value}})
}

// Gauge takes what a progress.Meter shows, and passes it on up to five times a second.
func (p *parent) Gauge(done, total int, text string, logged bool) {
	p.mu.Lock()
	due := logged || time.Since(p.shown) > time.Second/5
	if due {
		p.shown = time.Now()
	}
	p.mu.Unlock()
	if due {
		p.send(map[string]any{"progress": plain.Line(text), "done": done, "total": total, "logged": logged})
	}
}
