package stock

import (
	"context"
	"errors"
	"fmt"
	"time"

	"pupil/internal/zoo/hub"
	"pupil/internal/zoo/pretrained"
)

// Detector is the student for boxes. It is not on the hub, so its Name is one of package pretrained.
var Detector = Model{"yolox_nano", 4, "Apache-2.0"}

// FetchDetector downloads the Detector unless it is cached, and calls begin before it does. Since a job can do without it, the download ends as soon as no data
// has come for some time.
func FetchDetector(ctx context.Context, patience time.Duration, begin func()) error {
	if pretrained.Cached(Detector.Name) {
		return nil
	}
	if client, err := hub.FromEnvironment(); err != nil {
		return err
	} else if client.Offline {
		return errors.New("HF_HUB_OFFLINE is set")
	}
	begin()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(patience, func() { cancel(fmt.Errorf("no data for %v", patience)) })
	defer silence.Stop()
	_, err := pretrained.Find(ctx, Detector.Name, func(_, _ int64) { silence.Reset(patience) })
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
