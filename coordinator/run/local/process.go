package local

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"pupil/internal/base/pause"
	"pupil/internal/base/system"
	"pupil/internal/cli/workercmd"
)

// process is a worker process of this machine.
type process struct {
	id      string
	cmd     *exec.Cmd
	life    io.Closer // the worker's standard input: it ends when this is closed, as it is when this process is killed
	logPath string
	log     *os.File
	release func() // of pause.Include

	kills  system.Kills // before it started
	logged int64        // bytes of the log that are from earlier processes
}

// localEnvironment is a worker's environment without the variables by which the user reaches a cluster. They would make a local worker ask its own
// run's broker for TLS, or turn to that cluster.
func localEnvironment() []string {
	ofCluster := []string{"PUPIL_COORDINATOR", "PUPIL_INVITE", "PUPIL_INVITE_FILE", "PUPIL_TLS_CA", "PUPIL_TLS_CERT", "PUPIL_TLS_KEY"}
	return slices.DeleteFunc(workercmd.Environment(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return slices.Contains(ofCluster, name)
	})
}

// startProcess runs the worker binary with its messages in a log file. It stands in a process group of its own, so that
// Ctrl-C reaches only the coordinator, and ends when ctx does: as its standard input is closed, then after grace by SIGKILL.
func startProcess(ctx context.Context, binary, id, logs string, env, args []string) (*process, error) {
	const grace = 5 * time.Second
	if err := os.MkdirAll(logs, 0o755); err != nil {
		return nil, err
	}
	p := &process{id: id, logPath: filepath.Join(logs, id+".log")}
	var err error
	if p.log, err = os.OpenFile(p.logPath, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644); err != nil {
		return nil, err
	}
	p.logged, _ = p.log.Seek(0, io.SeekEnd) // with 0, their last words may be taken for this one's
	p.kills = system.CountKills()
	p.cmd = exec.CommandContext(ctx, binary, args...)
	p.cmd.Env = append(localEnvironment(), env...)
	p.cmd.Stdout, p.cmd.Stderr = p.log, p.log
	p.cmd.SysProcAttr = system.OwnGroup()
	p.cmd.Cancel = func() error { return p.life.Close() }
	p.cmd.WaitDelay = grace
	if p.life, err = p.cmd.StdinPipe(); err != nil {
		p.log.Close()
		return nil, err
	}
	if err := p.cmd.Start(); err != nil {
		p.log.Close()
		return nil, fmt.Errorf("start worker %s: %w; set its path with --worker-binary", id, err)
	}
	p.release = pause.Include(p.cmd.Process.Pid)
	return p, nil
}

// wait returns when the process has ended, with how it ended in words. again is false for one that ended as it should, and for
// one that was used in a wrong way: another one would be, too.
func (p *process) wait() (how string, again bool) {
	err := p.cmd.Wait() // closes life
	p.release()
	p.log.Close()
	var exit *exec.ExitError
	switch {
	case err == nil:
		return "ended", false
	case errors.As(err, &exit):
		if how = p.kills.Explain(exit, tail(p.logPath, p.logged, 1<<20)); how != "" {
			return how + "; " + memoryAdvice, true
		}
		if status, is := exit.Sys().(syscall.WaitStatus); is && status.Signaled() {
			return fmt.Sprintf("was killed by signal %d (%s)", status.Signal(), status.Signal()), true
		}
		how = fmt.Sprintf("exited with code %d", exit.ExitCode())
		if last := lastLine(p.logPath); last != "" {
			how += ": " + last
		}
		return how, exit.ExitCode() != wrongUse
	}
	return err.Error(), true
}

// wrongUse is the exit code of a program whose flags, environment or files are not what it takes.
const wrongUse = 2

const memoryAdvice = "give it more memory, or plan a smaller job in another folder, with --small or a lower --memory"

// lastLine is the last line of a file, or what can be read of it.
func lastLine(path string) string {
	text := strings.TrimSpace(tail(path, 0, 1000))
	return strings.ToValidUTF8(text[strings.LastIndex(text, "\n")+1:], "?")
}

// tail returns at most so many of the last bytes of a file, and none before an offset.
func tail(path string, offset, most int64) string {
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	end, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return ""
	}
	begin := max(offset, end-most)
	data, _ := io.ReadAll(io.NewSectionReader(f, begin, end-begin))
	return string(data)
}
