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

// verdict matches the line in which `worker predict` scores a student.
var verdict = regexp.MustCompile(`(?m)^(?:right: .* ([\d.]+)%|AP50: ([\d.]+)%.*0\.95: ([\d.]+)%|(?:mAP|mIoU|mean error): ([\d.]+))`)

// scoreOn measures the student of a training's folder on labelled images.
func scoreOn(ctx context.Context, folder, images string) (string, error) {
	var messages bytes.Buffer
	cmd := exec.CommandContext(ctx, "bin/worker", "predict", filepath.Join(folder, wire.StudentFolder), images)
	cmd.Stderr = &messages
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, &messages)
	}
	score := scoreIn(messages.String())
	if score == "" {
		return "", fmt.Errorf("%s gave no score; the images need labels that the student knows\n%s", cmd, &messages)
	}
	return score, nil
}

// scoreIn returns the verdict's figure, or for boxes "AP50 / AP". It is "" if the messages have no verdict.
func scoreIn(messages string) string {
	found := verdict.FindStringSubmatch(messages)
	if found == nil {
		return ""
	}
	return strings.Trim(strings.Join(found[1:], " / "), " /")
}
