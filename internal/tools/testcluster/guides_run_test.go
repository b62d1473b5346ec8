//go:build guides

package testcluster_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
	"pupil/internal/zoo/stock"
)

// TestGuides runs the commands of the guides as a reader would, with the real models, and compares their output with the samples that the pages show.
// One page runs alone with -run TestGuides/quickstart, and -v shows each command with its processor time and output.
func TestGuides(t *testing.T) {
	t.Parallel()
	download(t, stock.DINOv2, stock.SigLIP, stock.OWLViT, stock.Students[0], stock.ForChips[0])
	shelf := newModelShelf(t)
	for i, page := range guides {
		t.Run(filepath.Base(page.file), func(t *testing.T) {
			t.Parallel()
			r := newReader(t, shelf, fmt.Sprintf("127.%d.%d", 1+os.Getpid()%250, i))
			for name := range strings.FieldsSeq(page.needs) {
				r.supply(t, name)
			}
			r.run(t, page.setup)
			for _, s := range stepsOf(page.text(t)) {
				s.sample = strings.NewReplacer(page.figures...).Replace(s.sample)
				if page.skips(s) {
					r.checkFlags(t, s.commands)
				} else if err := s.check(r.follow(t, page, s)); err != nil {
					t.Error(err)
				}
			}
			for file := range strings.FieldsSeq(page.leaves) {
				if _, err := os.Stat(filepath.Join(r.folder, file)); err != nil {
					t.Error(err)
				}
			}
		})
	}
}

// A reader types commands into a shell of its own.
type reader struct {
	folder      string   // the quick start's, in a stand-in for the repository
	environment []string // as the last command has left it
	shelf       *modelShelf
	servers     []func() // each stops one
}

// newReader returns a reader with the usual images, whose servers listen at addresses that start with net.
func newReader(t *testing.T, shelf *modelShelf, net string) *reader {
	root, bin := t.TempDir(), filepath.Dir(testcluster.Build(t).Worker)
	for name, target := range map[string]string{"deploy": filepath.Join(testcluster.Root(), "deploy"), "bin": bin} {
		if err := os.Symlink(target, filepath.Join(root, name)); err != nil {
			t.Fatal(err)
		}
	}
	r := &reader{folder: filepath.Join(root, "quick"), shelf: shelf}
	r.environment = append(slices.Clone(withHub), "PWD="+r.folder, "NET="+net, "PATH="+bin+":"+os.Getenv("PATH"), shelf.features,
		"XDG_CONFIG_HOME="+t.TempDir(), "PUPIL_S3_CREDENTIALS=env", "no_proxy=127.0.0.0/8,"+net+".1,"+os.Getenv("no_proxy"))
	writeInputs(t, r.folder)
	t.Cleanup(r.stop)
	return r
}

// usualChanges apply to every page, after its own.
var usualChanges = []string{
	`(pupil train .*?)( +--minutes [\d.]+)`, "$1",
	`pupil train`, "$0 --minutes 10", // A slow machine then makes the same choices.
	`pupil update`, "$0 --set steps=4",
	`^pupil serve`, stopServers + "$0 --listen $$NET.1:8088",
	`127\.0\.0\.1:8088`, "$$NET.1:8088",
	`^curl`, "$0 --fail",
	`^(?:pupil train|coordinator init)(?: --minutes 10)? \S+ (\S+)`, "rm -rf $1\n$0", // A page's examples may use one name for several runs.
}

// skips reports whether a step is among the unrun ones.
func (p guidePage) skips(s step) bool {
	for start := range p.unrun {
		if strings.HasPrefix(s.commands, start) {
			return true
		}
	}
	return false
}

// follow runs a step of a page, and returns its output.
func (r *reader) follow(t *testing.T, page guidePage, s step) string {
	commands := changedBy(page.changes, s.commands)
	for name, m := range sharedModels {
		if commands == m.command+"\n" {
			return r.shelf.lend(t, name, r)
		}
	}
	return r.run(t, adapted(commands, s.sample != ""))
}

// adapted makes commands quick. A student trains for long enough to learn the test's images only if its score counts.
func adapted(commands string, scored bool) string {
	length := "steps=2"
	if scored {
		length = "epochs=2"
	}
	return changedBy([]string{`pupil train`, "$0 --set " + length}, changedBy(usualChanges, commands))
}

// checkFlags asks for a command's help, which the programs refuse if they do not know one of its flags.
func (r *reader) checkFlags(t *testing.T, command string) {
	command = changedBy([]string{` \.\.\.| +#.*| &$|\n`, ""}, command)
	if name := strings.Join(strings.Fields(command)[:2], " "); !strings.Contains(r.run(t, command+" --help"), "  "+name) {
		t.Errorf("there is no command %s", name)
	}
}

// serverCommand matches the commands that run until they are stopped, and serverReady what each of them prints once it has started.
var (
	serverCommand = regexp.MustCompile(`^(\w+ (serve|studio|broker|join) .*?)( &)?\n?$`)
	serverReady   = regexp.MustCompile(`://\S+:\d+|msg=joined`)
)

// run runs some lines, and returns their output. Variables and the working directory carry over from each to the next, and servers keep running.
func (r *reader) run(t *testing.T, commands string) string {
	var all strings.Builder
	for line := range strings.Lines(commands) {
		switch server := serverCommand.FindStringSubmatch(line); {
		case line == stopServers:
			r.stop()
		case server != nil && !strings.HasSuffix(line, "--help"):
			r.serve(t, server[1])
		default:
			state := filepath.Join(t.TempDir(), "environment")
			cmd := r.shell(t, line+"\n(exit $?)\nenv -0 >"+state) // The subshell also notices a failure before &&.
			output, err := cmd.CombinedOutput()
			if err != nil {
				t.Fatalf("%s: %v\n%s", strings.TrimSpace(line), err, output)
			}
			t.Logf("%.1f s: %s\n%s", (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), strings.TrimSpace(line), output)
			r.environment = strings.Split(strings.TrimSuffix(string(testfile.Read(t, state)), "\x00"), "\x00")
			all.Write(output)
		}
	}
	return all.String()
}

func (r *reader) shell(t *testing.T, script string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "bash", "-euc", script)
	for _, variable := range r.environment {
		if folder, ok := strings.CutPrefix(variable, "PWD="); ok {
			cmd.Dir = folder
		}
	}
	cmd.Env, cmd.WaitDelay = r.environment, 10*time.Second
	return cmd
}

// serve starts a server, and waits until it is ready. It must keep running until the reader stops it.
func (r *reader) serve(t *testing.T, command string) {
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := r.shell(t, "exec "+command)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	r.servers = append(r.servers, sync.OnceFunc(func() {
		_ = cmd.Process.Kill() // It may have ended.
		err := <-ended
		t.Logf("%s\n%s", command, testfile.Read(t, log.Name()))
		if cmd.ProcessState.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL {
			t.Errorf("%s has ended by itself: %v", command, err)
		}
	}))
	testlimit.Until(t, command, func() bool { return len(ended) > 0 || serverReady.Match(testfile.Read(t, log.Name())) })
}

// stop ends the reader's servers, the last one first.
func (r *reader) stop() {
	for _, stop := range slices.Backward(r.servers) {
		stop()
	}
}
