package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
)

// process is a program that answers requests, in lines of JSON on its standard input and output. See peers/harness.py.
type process struct {
	cmd      *exec.Cmd
	requests io.WriteCloser
	answers  *json.Decoder
	messages bytes.Buffer
}

// object is a JSON object.
type object = map[string]any

// script returns the command line of a peer.
func (c *contest) script(name string) []string {
	return []string{c.python, "internal/tools/bench/peers/" + name}
}

// start starts a process, with more variables in its environment.
func (c *contest) start(ctx context.Context, argv []string, threads int, environment ...string) (*process, error) {
	for _, library := range []string{"OMP", "OPENBLAS", "MKL"} {
		environment = append(environment, fmt.Sprint(library, "_NUM_THREADS=", threads))
	}
	if c.keepMemory {
		environment = append(environment, "MALLOC_MMAP_THRESHOLD_=8589934592", "MALLOC_TRIM_THRESHOLD_=17179869184")
	}
	p := &process{cmd: exec.CommandContext(ctx, argv[0], argv[1:]...)}
	p.cmd.Env, p.cmd.Stderr = append(os.Environ(), environment...), &p.messages
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p.answers = json.NewDecoder(out)
	if p.requests, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	return p, p.cmd.Start()
}

// call makes a request, and decodes the answer into result unless that is nil. A process reports failure by exiting.
func (p *process) call(method string, args, result any) error {
	err := json.NewEncoder(p.requests).Encode(object{"method": method, "args": args})
	if err == nil {
		err = p.answers.Decode(&result)
	}
	if err != nil {
		p.close()
		return fmt.Errorf("%s: %s: %w\n%s", p.cmd, method, err, p.messages.Bytes()[max(0, p.messages.Len()-500):])
	}
	return nil
}

// entrant lets the process repeat its work in each turn.
func (p *process) entrant(name string, times int) *entrant {
	return &entrant{name: name, run: func() (took cost, err error) {
		err = p.call("time", object{"times": times}, &took)
		return took, err
	}}
}

func (p *process) close() {
	_ = p.requests.Close()
	_ = p.cmd.Wait() // call reports failures
}

// writeFloats writes a file for numpy.fromfile.
func writeFloats(file string, values []float32) error {
	data, _ := binary.Append(nil, binary.NativeEndian, values) // it accepts any []float32
	return os.WriteFile(file, data, 0o600)
}
