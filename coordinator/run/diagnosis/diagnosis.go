// Package diagnosis collects the state of a cluster's coordinators, workers and runs into one archive, without secrets.
package diagnosis

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/run/profile"
	"pupil/internal/base/usage"
	"pupil/internal/ops/diagnose"
)

// Options say what goes into an archive.
type Options struct {
	Cluster profile.Options // with which Client was opened; each of its addresses is also asked by itself
	Client  *api.Client
	Run     string   // the only one to include; "": all
	Logs    []string // files on this machine
}

// Write makes an archive in a new file. It returns the names in the archive, and what could not be collected, which is no error.
func Write(ctx context.Context, file string, o Options) (entries, problems []string, err error) {
	d := &archive{Options: o, problems: []string{}}
	err = d.write(ctx, file)
	return d.entries, d.problems, err
}

// archive is a diagnosis that is being written.
type archive struct {
	Options
	tar      *tar.Writer
	entries  []string
	problems []string
	err      error // of the archive
}

func (d *archive) write(ctx context.Context, file string) error {
	if d.Run != "" {
		if _, err := d.Client.Run(ctx, d.Run); err != nil {
			return err
		}
	}
	to, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if errors.Is(err, os.ErrExist) {
		return usage.Errorf("--out: %w; choose another file", err)
	}
	if err != nil {
		return usage.Errorf("--out: %w", err)
	}
	z := gzip.NewWriter(to)
	d.tar = tar.NewWriter(z)
	d.collect(ctx)
	err = errors.Join(d.err, d.tar.Close(), z.Close(), to.Close())
	if err != nil {
		_ = os.Remove(file) // a part of it is of no use
		return fmt.Errorf("write %s: %w", file, err)
	}
	return nil
}

func (d *archive) collect(ctx context.Context) {
	d.json("here.json", diagnose.Read("coordinator diagnose", ""))
	for i, address := range d.Cluster.Addresses {
		one := d.Cluster
		one.Addresses, one.Patience = []string{address}, time.Second
		d.coordinator(ctx, fmt.Sprintf("coordinators/%d", i), address, one)
	}
	status, err := d.Client.Status(ctx)
	if d.got("status", err) {
		d.json("status.json", status)
		for _, w := range status.Workers {
			p, err := d.Client.Inspect(ctx, w.ID)
			if d.got("worker "+w.ID, err) {
				d.process("workers/"+w.ID, p)
			}
		}
		for _, r := range status.Runs {
			if d.Run != "" && r.Run != d.Run {
				continue
			}
			detail, err := d.Client.Run(ctx, r.Run)
			if d.got("run "+r.Run, err) {
				d.json("runs/"+r.Run+".json", detail)
			}
		}
	}
	members, err := d.Client.Members(ctx)
	if d.got("members", err) {
		d.json("members.json", members)
	}
	events := []*api.Event{}
	if d.got("events", d.Client.Events(ctx, 0, false, func(e *api.Event) error { events = append(events, e); return nil })) {
		d.json("events.json", events)
	}
	for i, file := range d.Logs {
		text, err := tail(file)
		if d.got("log "+file, err) {
			d.add(fmt.Sprintf("logs/%d-%s", i, filepath.Base(file)), hide(text))
		}
	}
	var problems strings.Builder
	for _, p := range d.problems {
		problems.WriteString(p + "\n")
	}
	d.add("problems.txt", []byte(problems.String()))
}

// coordinator asks one of the coordinators about itself.
func (d *archive) coordinator(ctx context.Context, name, address string, o profile.Options) {
	c, err := o.Open()
	if !d.got("coordinator "+address, err) {
		return
	}
	defer c.Close()
	x, err := c.Diagnose(ctx)
	if !d.got("coordinator "+address, err) {
		return
	}
	stacks := x.Process.Stacks
	x.Process.Stacks = ""
	d.json(name+"/coordinator.json", x)
	d.add(name+"/goroutines.txt", []byte(stacks))
}

func (d *archive) process(name string, p *api.Process) {
	stacks := p.Stacks
	p.Stacks = ""
	d.json(name+"/process.json", p)
	d.add(name+"/goroutines.txt", []byte(stacks))
}

// got notes an error as a problem, and reports whether there was none.
func (d *archive) got(what string, err error) bool {
	if err != nil {
		d.problems = append(d.problems, what+": "+err.Error())
	}
	return err == nil
}

func (d *archive) json(name string, v any) {
	data, err := json.MarshalIndent(v, "", "  ")
	if d.got(name, err) {
		d.add(name, append(hide(data), '\n'))
	}
}

func (d *archive) add(name string, data []byte) {
	if d.err != nil {
		return
	}
	name = path.Join("pupil-diagnosis", name)
	d.entries = append(d.entries, name)
	d.err = d.tar.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(data)), ModTime: time.Now(), Typeflag: tar.TypeReg})
	if d.err == nil {
		_, d.err = d.tar.Write(data)
	}
}

// secret finds what logs and URLs might hold although they should not: passwords in URLs, tokens, keys, invitations.
var secret = regexp.MustCompile(`(?i)(://[^/\s:@"]*:)[^@\s/"]+(@)|(bearer\s+|(?:password|secret|token|access_?key)["']?\s*[=:]\s*["']?)[^\s"',}]+` +
	`|pupil_invite_[\w-]+|pupil_[0-9a-f]{32,}`)

// hide removes what looks like a secret.
func hide(text []byte) []byte { return secret.ReplaceAll(text, []byte("${1}${3}(hidden)${2}")) }

// tail is the newest megabyte of a file.
func tail(file string) ([]byte, error) {
	const most = 1 << 20
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.Mode().IsRegular() && info.Size() > most {
		if _, err := f.Seek(-most, io.SeekEnd); err != nil {
			return nil, err
		}
	}
	return io.ReadAll(io.LimitReader(f, most))
}
