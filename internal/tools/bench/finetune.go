package main

import (
	"context"
	"os"
	"time"

	"pupil/internal/base/system"
)

// usualRate is the peak learning rate of PyTorch's fine-tune.
const usualRate = 5e-4

// fineTune holds the arguments of peers/finetune.py.
type fineTune struct {
	Train    string  `json:"train"`
	Test     string  `json:"test"`
	Weights  string  `json:"weights"` // a folder, or a model of the Hugging Face hub
	Size     int     `json:"size"`
	Frozen   int     `json:"frozen"`   // stages
	Whole    bool    `json:"whole"`    // The images are squashed, and never cropped.
	Balanced bool    `json:"balanced"` // It aims at the mean recall.
	Rate     float64 `json:"rate"`
	Compiled bool    `json:"compiled"`
	Seed     int     `json:"seed"`
	Began    float64 `json:"began"`
	Seconds  float64 `json:"seconds"`
	Steps    int     `json:"steps"` // With 0, it trains for the Seconds.
}

// fineTuning is the answer of peers/finetune.py.
type fineTuning struct {
	testAnswers
	Steps             int
	Step              float64 // the median of their seconds
	Epochs, Wall, CPU float64
}

func (c *contest) fineTune(ctx context.Context, f fineTune) (result fineTuning, err error) {
	cache, err := os.MkdirTemp("", "pupil-bench-")
	if err != nil {
		return result, err
	}
	defer os.RemoveAll(cache)
	f.Began = float64(time.Now().UnixMilli()) / 1000
	p, err := c.start(ctx, c.script("finetune.py"), system.Cores(), "TORCHINDUCTOR_CACHE_DIR="+cache)
	if err != nil {
		return result, err
	}
	defer p.close()
	err = p.call("run", f, &result)
	return result, err
}
