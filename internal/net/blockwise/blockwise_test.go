package blockwise_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/net/blockwise"
	"pupil/storage/safetensors"
)

// packed returns a file with a matrix that has an outlier and a run of zeros, and with its first row as a bias.
func packed(t *testing.T) (f *safetensors.File, values []float32) {
	r, shape := random.New(random.PurposeTest, 1), []int{64, 96}
	for range shape[0] * shape[1] {
		values = append(values, float32(r.Normal()))
	}
	values[100] = 1000
	clear(values[:32])
	f = &safetensors.File{Tensors: []safetensors.Tensor{safetensors.FromFloat32("up.weight", shape, values), safetensors.FromFloat32("up.bias", shape[1:], values[:96])}}
	if err := blockwise.Pack(f); err != nil {
		t.Fatal(err)
	}
	if stored := len(f.Tensors[0].Data) + len(f.Tensors[2].Data); stored != 4*len(values)-blockwise.Saved("up.weight", shape) {
		t.Errorf("%d weights take %d bytes", len(values), stored)
	}
	return f, values
}

// TestRoundTrip: each weight is within half a step of its own run, whatever the others hold.
func TestRoundTrip(t *testing.T) {
	f, want := packed(t)
	if was, err := blockwise.Unpack(f); !was || err != nil || len(f.Tensors) != 2 {
		t.Fatal(was, err, len(f.Tensors))
	}
	got, err := f.Tensors[0].Float32()
	if bias, _ := f.Tensors[1].Float32(); err != nil || !slices.Equal(bias, want[:96]) {
		t.Fatalf("the bias has changed; %v", err)
	}
	for i, v := range want {
		run := want[i/32*32:][:32]
		if step := max(slices.Max(run), -slices.Min(run)) / 127; math.Abs(float64(got[i]-v)) > 0.501*float64(step) {
			t.Fatalf("weight %d is %v, and was %v", i, got[i], v)
		}
	}
}

func TestFaults(t *testing.T) {
	for want, spoil := range map[string]func(*safetensors.File){
		"newer build":   func(f *safetensors.File) { f.Metadata[blockwise.Metadata] = "2" },
		"lacks a scale": func(f *safetensors.File) { f.Tensors = f.Tensors[:2] },
		"for each 32 of its ": func(f *safetensors.File) {
			f.Tensors[2] = safetensors.FromFloat32("up.weight.scales", []int{1}, []float32{1})
		},
	} {
		f, _ := packed(t)
		spoil(f)
		if _, err := blockwise.Unpack(f); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
