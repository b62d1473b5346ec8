package model

import "testing"

func TestThresholdOf(t *testing.T) {
	var p []float64
	for i := range 100 {
		p = append(p, float64(100-i)/100)
	}
	if got, want := thresholdOf(p), (Threshold{Probability: 0.06, Refused: 0.05, Images: 100}); got == nil || *got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := thresholdOf(p[:LeastImages-1]); got != nil {
		t.Errorf("too few images give %+v", got)
	}
}
