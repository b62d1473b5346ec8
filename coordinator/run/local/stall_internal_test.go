package local

import (
	"errors"
	"testing"

	"pupil/coordinator/cluster"
	"pupil/internal/job/wire"
)

func TestStopDoesNotWaitForAFailingStorage(t *testing.T) {
	events := []cluster.Event{{Sequence: 1, Text: wire.Unsaved(20, errors.New("no space left"))}, {Sequence: 2, Text: "checkpoint of step 20"}}
	var s stall
	s.observe(events[:1], 0)
	if s.expired != nil {
		t.Error("the run ends although nobody has stopped it")
	}
	s.stop()
	if s.expired == nil || s.reason != "no space left" {
		t.Errorf("after a stop: %+v", s)
	}
	s.observe(events, 1)
	if s.expired != nil {
		t.Error("the run ends although the storage works again")
	}
}
