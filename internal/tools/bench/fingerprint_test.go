package main

import (
	"testing"
	"testing/fstest"
)

func TestFingerprint(t *testing.T) {
	of := func(plan string) string {
		got, err := fingerprint(fstest.MapFS{"coordinator/plan/testdata/tags.txt": {Data: []byte(plan)}}, "tags")
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	usual := of("a message\nname: a\nbatch: 8 # why\nepochs: 3\nviews:\n  whole: true\n")
	for plan, same := range map[string]bool{
		"another message\nname: b\nviews:\n  whole: true # a reason\nbatch: 8\nepochs: 4\n": true,
		"a message\nname: a\nbatch: 16 # why\nepochs: 3\nviews:\n  whole: true\n":           false,
		"a message\nname: a\nbatch: 8 # why\nepochs: 3\n":                                   false,
	} {
		if got := of(plan); (got == usual) != same {
			t.Errorf("%q has the fingerprint %s, and the usual plan %s", plan, got, usual)
		}
	}
}
