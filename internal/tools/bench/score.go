package main

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"os"
	"os/exec"
	"regexp"
	"strings"

	"pupil/internal/learn/featurecache"
)

// verdict matches the line in which `worker predict` scores a student.
var verdict = regexp.MustCompile(`(?m)^(?:right: .* ([\d.]+)%|AP50: ([\d.]+)%.*0\.95: ([\d.]+)%|(?:mAP|mIoU|mean error): ([\d.]+))`)

// scoreOn measures a model on labelled images, without a feature cache. Of the result it fills the Score, the MS and the Share.
func scoreOn(ctx context.Context, model, images string) (r result, err error) {
	var answers, messages bytes.Buffer
	cmd := exec.CommandContext(ctx, "bin/worker", "predict", "--json", model, images)
	cmd.Stdout, cmd.Stderr, cmd.Env = &answers, &messages, append(os.Environ(), featurecache.SizeVariable+"=0")
	if err := cmd.Run(); err != nil {
		return r, fmt.Errorf("%s: %w\n%s", cmd, err, &messages)
	}
	if r.Score = scoreIn(messages.String()); r.Score == "" {
		return r, fmt.Errorf("%s gave no score; the images need labels that the student knows\n%s", cmd, &messages)
	}
	count := func(text string) float64 { return float64(bytes.Count(answers.Bytes(), []byte(text))) }
	r.MS = math.Round(1e4*(cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime()).Seconds()/count("\n")) / 10
	r.Share = math.Round(100*count(`"answered_by":"teacher"`)/count("\n")) / 100
	return r, nil
}

// scoreIn returns the verdict's figure, or for boxes "AP50 / AP". It is "" if the messages have no verdict.
func scoreIn(messages string) string {
	found := verdict.FindStringSubmatch(messages)
	if found == nil {
		return ""
	}
	return strings.Trim(strings.Join(found[1:], " / "), " /")
}
