package local

import (
	"testing"

	"pupil/internal/job/wire"
)

// A look is reported until it is done, also while one worker gathers what all have computed.
func TestLookLines(t *testing.T) {
	for _, test := range []struct {
		status *wire.LookStatus
		want   string
	}{
		{nil, ""},
		{&wire.LookStatus{}, ""},
		{
			&wire.LookStatus{Images: 9, Seen: 3, Workers: []string{"a"}, ImagesPerSecond: 2, ETASeconds: 3},
			"the teacher has seen 3 of 9 images  2.0 images/s  1 worker  ETA 3s",
		},
		{&wire.LookStatus{Images: 9, Seen: 9}, "the teacher has seen 9 of 9 images  preparing the results"},
		{&wire.LookStatus{Images: 9, Seen: 9, Done: true}, ""},
	} {
		if got := lookLine(test.status); got != test.want {
			t.Errorf("%+v gives %q, want %q", test.status, got, test.want)
		}
	}
}
