package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/infer"
)

func onnxCommand() *cobra.Command {
	var c contest
	var models []string
	size := inferenceCase{times: 1}
	cmd := c.command("onnx", "Compare networks from ONNX files with ONNX Runtime", func(ctx context.Context) error {
		if min(size.batch, size.threads) < 1 {
			return config.Usagef("--batch and --threads must be at least 1")
		}
		p, err := c.start(ctx, c.script("inference.py"), size.threads)
		if err != nil {
			return err
		}
		defer p.close()
		header(size.String(), "CPU ms per image", "ratio", "ratio of CPU times", "error")
		return eachCase(c.only, models, func(model string) error { return c.imported(ctx, p, model, size) })
	})
	cmd.Flags().StringSliceVar(&models, "models", []string{
		"timm:resnet18.a1_in1k", "timm:resnet50.a1_in1k", "timm:mobilenetv3_large_100.ra_in1k", "timm:resnext50_32x4d", "timm:regnety_002", "timm:efficientnet_b0",
		"timm:mobilenetv4_conv_small", "timm:densenet121", "timm:ghostnet_100", "timm:convnext_atto",
	}, "folders with model.onnx, a free batch and RGB, or timm:NAME; a name without a tag gets random weights")
	cmd.Flags().IntVar(&size.batch, "batch", model.DefaultBatch, "images in a batch")
	cmd.Flags().IntVar(&size.threads, "threads", 1, "threads of each program")
	return cmd
}

// imported times one model, and prints its row.
func (c *contest) imported(ctx context.Context, p *process, name string, size inferenceCase) error {
	folder := name
	if network, ok := strings.CutPrefix(name, "timm:"); ok {
		if err := p.call("export_timm", object{"name": network, "folder": filepath.Join(c.folder, network)}, &folder); err != nil {
			return err
		}
	}
	m, err := inference.Open(ctx, folder)
	if err != nil {
		return err
	}
	images, err := readBatch(m, samplePhoto, size.batch)
	if err == nil {
		err = writeFloats(filepath.Join(c.folder, "pixels.bin"), images)
	}
	if err != nil {
		return err
	}
	inference, err := newInference(m, infer.FreezeConfig{}, size)
	if err != nil {
		return err
	}
	defer inference.Close()
	var got, want []float32
	ours, theirs := &entrant{name: "Pupil"}, p.entrant("ONNX Runtime", size.times)
	ours.run = func() (cost, error) {
		return timed(size.times, func() error {
			features, logits, err := inference.Run(images)
			if got = logits; logits == nil {
				got = features
			}
			return err
		})
	}
	arguments := object{"runtime": "onnx_file", "model": filepath.Join(folder, "model.onnx"), "folder": c.folder, "size": m.Config.Size, "threads": size.threads}
	if err := p.call("open", arguments, &want); err != nil {
		return err
	}
	if err := c.takeTurns(ctx, ours, theirs); err != nil {
		return err
	}
	fmt.Printf("| %s | %.1f | %s | %s | %s |\n", name, 1e3*median(ours.cpu)/float64(size.batch), ratio(theirs.wall, ours.wall), ratio(theirs.cpu, ours.cpu),
		relativeError(got, want, size.batch))
	return nil
}
