package model

import (
	"fmt"
	"testing"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testlimit"
)

// TestStreamRunsAhead: while one thread is busy with a new image, another gets through the known ones to the next.
func TestStreamRunsAhead(t *testing.T) {
	c := nn.ModelConfig{Architecture: "resnet10_cifar", Width: 0.25, Size: 32, Channels: 1}
	n, err := nn.New(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	m, err := NewModel(n, n.NewState(), c)
	if err != nil {
		t.Fatal(err)
	}
	var items []images.Item
	for i := range byte(200) {
		items = append(items, images.Of(fmt.Sprint(i), -1, []byte{i}))
	}
	ctx, reached := testlimit.For(t, "a thread to reach the last image"), make(chan struct{})
	config := StreamConfig{Batch: 4, Threads: 2, Stored: func(sum string, _ augment.Decoding) ([]float32, bool) {
		switch sum {
		case dataset.Sum([]byte{0}):
			select {
			case <-reached:
			case <-ctx.Done():
			}
		case dataset.Sum([]byte{199}):
			close(reached)
		}
		return make([]float32, n.Features()), true
	}}
	taken := 0
	err = m.Stream(ctx, images.FromItems(nil, items...), config, func(r Result) error {
		if r.Name != fmt.Sprint(taken) {
			return fmt.Errorf("image %s is in place %d", r.Name, taken)
		}
		taken++
		return nil
	})
	if err != nil || taken != len(items) {
		t.Errorf("%d images, %v", taken, err)
	}
}
