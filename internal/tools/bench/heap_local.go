//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image/jpeg"
	"os"
	"os/exec"
	"path/filepath"

	"pupil/internal/cli/config"
)

// measureLocal prints the memory that commands take for a folder of so many images.
func (b *heapBench) measureLocal(ctx context.Context, images int) error {
	folder, out := filepath.Join(b.work, fmt.Sprint("classes-", images)), filepath.Join(b.work, "out")
	if err := errors.Join(writeClasses(ctx, folder, images), os.RemoveAll(out), os.MkdirAll(out, 0o755)); err != nil {
		return err
	}
	defer os.RemoveAll(out)
	commands := map[string][]string{
		"predict": {"predict", "deploy/examples/fashion-teacher", folder, "--size=8", "--csv", filepath.Join(out, "answers.csv")},
		"init":    {"init", folder, filepath.Join(out, "job"), "--teacher=none", "--start-from=none", "--set=student.width=0.25"},
	}
	for _, name := range b.local {
		if commands[name] == nil {
			return config.Usagef("--local has %q; give predict, init or both", name)
		}
		cmd := exec.CommandContext(ctx, "bin/pupil", commands[name]...)
		cmd.Env, cmd.Stderr = append(os.Environ(), caches(out)...), os.Stderr
		if err := cmd.Run(); err != nil {
			return err
		}
		fmt.Printf("| %d | %s | %.0f |\n", images, name, peakBytes(cmd)/1e6)
	}
	return nil
}

// writeClasses makes a folder of so many images in ten classes, unless it is there.
func writeClasses(ctx context.Context, folder string, images int) error {
	const classes = 10
	if _, err := os.Stat(folder); err == nil {
		return nil
	}
	originals, err := exampleImages(ctx)
	for i := 0; i < images && err == nil; i++ {
		var encoded bytes.Buffer
		path := fmt.Sprintf("%s.part/%d/%07d.jpg", folder, i%classes, i)
		if err = errors.Join(ctx.Err(), jpeg.Encode(&encoded, vary(originals[i%len(originals)], i), nil), os.MkdirAll(filepath.Dir(path), 0o755)); err == nil {
			err = os.WriteFile(path, encoded.Bytes(), 0o644)
		}
	}
	if err != nil {
		return err
	}
	return os.Rename(folder+".part", folder)
}
