package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"pupil/augment"
	"pupil/internal/cli/config"
	"pupil/internal/model/inference"
	"pupil/worker/export"
	"pupil/worker/student"
)

// This file times the way from an image's file to its answer, through each interface that users call, on one thread.

// answering is one model with one file.
type answering struct {
	*contest
	programs, model, file string
	times                 int // answers in a turn
}

func answersCommand() *cobra.Command {
	var c contest
	var programs string
	var models, files []string
	cmd := c.command("answers", "Compare predict, serve, Python and Go with OpenVINO and OpenCV, from a file to its answer", func(ctx context.Context) error {
		if len(models) == 0 || len(files) == 0 {
			return config.Usagef("give --models and --images")
		}
		header("model", "file", "OpenVINO", "predict", "serve", "Python", "Go")
		for _, model := range models {
			for _, file := range files {
				if err := (answering{&c, programs, model, file, 20}).measure(ctx); err != nil {
					return fmt.Errorf("%s with %s: %w", model, file, err)
				}
			}
		}
		return nil
	})
	f := cmd.Flags()
	f.StringSliceVar(&models, "models", nil, "folders of trained models")
	f.StringSliceVar(&files, "images", nil, "image files, each of which gets a row")
	f.StringVar(&programs, "programs", "bin", "folder with Pupil's programs")
	return cmd
}

// measure prints a row with the time of each way, and OpenVINO's time over that.
func (a answering) measure(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx) // which ends the server and the peers
	defer stop()
	var all []*entrant
	for _, way := range []func(context.Context) (*entrant, error){a.openVINO, a.predict, a.serve, a.python, a.inGo} {
		e, err := way(ctx)
		if err != nil {
			return err
		}
		all = append(all, e)
	}
	if err := a.takeTurns(ctx, all...); err != nil {
		return err
	}
	fmt.Printf("| %s | %s | %.1f ms |", filepath.Base(a.model), filepath.Base(a.file), 1e3*median(all[0].wall))
	for _, e := range all[1:] {
		fmt.Printf(" %.1f ms: %s |", 1e3*median(e.wall), ratio(all[0].wall, e.wall))
	}
	fmt.Println()
	return nil
}

func (a answering) pupil(ctx context.Context, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, filepath.Join(a.programs, "pupil"), args...)
}

func (a answering) run(ctx context.Context, args ...string) error {
	if out, err := a.pupil(ctx, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("pupil %s: %w\n%s", args[0], err, out)
	}
	return nil
}

// peer starts a way of answers.py.
func (a answering) peer(ctx context.Context, way, model string) (*entrant, error) {
	p, err := a.start(ctx, a.script("answers.py"), 1)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, p.close)
	return p.entrant(way, a.times), p.call(way, object{"model": model, "file": a.file, "programs": a.programs, "folder": a.folder}, nil)
}

// openVINO runs the model as plain ONNX, which takes normalised pixels.
func (a answering) openVINO(ctx context.Context) (*entrant, error) {
	m, err := inference.Open(ctx, a.model)
	if err != nil {
		return nil, err
	}
	exported := filepath.Join(a.folder, "model.onnx")
	if m.Dense() { // The file must see as many pixels of this image as Pupil does.
		data, _ := os.ReadFile(a.file) // Decode reports that.
		img, err := augment.Decode(data, 1)
		if err != nil {
			return nil, err
		}
		m.Config.Aspect = float64(img.Width) / float64(img.Height)
	}
	data, err := export.ONNX(m.Network, m.State, export.Config{Model: m.Config, Fold: true, Own: true})
	if err == nil {
		err = os.WriteFile(exported, data, 0o600)
	}
	if err != nil {
		return nil, err
	}
	return a.peer(ctx, "openvino", exported)
}

func (a answering) python(ctx context.Context) (*entrant, error) {
	return a.peer(ctx, "package", a.model)
}

// predict leaves out the command's start: it takes the difference between a folder with one copy of the file, and one with more.
func (a answering) predict(ctx context.Context) (*entrant, error) {
	const times = 3 // as many answers as the other ways give, since the start varies
	data, err := os.ReadFile(a.file)
	if err != nil {
		return nil, err
	}
	folder, err := os.MkdirTemp(a.folder, "copies")
	for i := range 1 + times*a.times {
		err = errors.Join(err, os.WriteFile(filepath.Join(folder, strconv.Itoa(i)+filepath.Ext(a.file)), data, 0o600))
	}
	answer := func(images string) (cost, error) {
		return timed(1, func() error {
			return a.run(ctx, "predict", a.model, images, "--json", "--labels=none", "--threads=1", "--batch=1")
		})
	}
	return &entrant{name: "predict", run: func() (cost, error) {
		one, err := answer(a.file)
		all, errAll := answer(folder)
		return cost{Wall: (all.Wall - one.Wall) / float64(times*a.times)}, errors.Join(err, errAll)
	}}, err
}

func (a answering) serve(ctx context.Context) (*entrant, error) {
	server := a.pupil(ctx, "serve", a.model, "--listen=127.0.0.1:0", "--threads=1")
	out, err := server.StdoutPipe()
	if err == nil {
		err = server.Start()
	}
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = server.Wait() })
	line, err := bufio.NewReader(out).ReadString('\n')
	url := strings.TrimSpace(line[strings.LastIndex(line, " ")+1:]) + "/v1/predict"
	return a.reading("serve", func(data []byte) error { return post(http.DefaultClient, url, data) }), err
}

func (a answering) inGo(ctx context.Context) (*entrant, error) {
	m, err := student.Open(ctx, a.model, student.Threads(1))
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = m.Close() })
	return a.reading("Go", func(data []byte) error {
		_, err := m.Predict(ctx, bytes.NewReader(data))
		return err
	}), nil
}

// reading is an entrant that reads the file for each answer.
func (a answering) reading(name string, answer func(data []byte) error) *entrant {
	return &entrant{name: name, run: func() (cost, error) {
		return timed(a.times, func() error {
			data, err := os.ReadFile(a.file)
			if err != nil {
				return err
			}
			return answer(data)
		})
	}}
}
