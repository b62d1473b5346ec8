package main

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"pupil/coordinator/wire"
)

// verdict matches the line in which `worker predict` scores classes or boxes.
var verdict = regexp.MustCompile(`(?m)^(?:right: .* ([\d.]+)%|AP50: ([\d.]+)%.*0\.95: ([\d.]+)%)`)

// scoreOn measures the student of a training's folder on labelled images. The score is an accuracy, or "AP50 / AP", in percent.
func scoreOn(ctx context.Context, folder, images string) (string, error) {
	var messages bytes.Buffer
	cmd := exec.CommandContext(ctx, "bin/worker", "predict", filepath.Join(folder, wire.StudentFolder), images)
	cmd.Stderr = &messages
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, &messages)
	}
	found := verdict.FindStringSubmatch(messages.String())
	if found == nil {
		return "", fmt.Errorf("%s gave no score; the images need classes or boxes that the student knows\n%s", cmd, &messages)
	}
	return strings.Trim(strings.Join(found[1:], " / "), " /"), nil
}
