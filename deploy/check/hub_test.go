package check_test

import (
	"slices"
	"strings"
	"testing"
)

const privateModels = `workers: {hub: {enabled: true, existingSecret: hub, endpoint: "https://mirror.example:8443", ports: [8443], cache: {existingClaim: models}}}`

// TestHub expects that workers get the hub's token, a cache and an open port, and that nothing else does.
func TestHub(t *testing.T) {
	for _, c := range []struct {
		values, text string
		in           []string
	}{
		{"", "HF_", nil},
		{"", "port: 443", nil},
		{"workers: {hub: null}", "HF_", nil}, // as after an upgrade with --reuse-values
		{"workers: {hub: {enabled: true, ports: null, cache: null}}", "port: 443", []string{"NetworkPolicy/try-pupil-worker"}},
		{privateModels, "port: 8443", []string{"NetworkPolicy/try-pupil-worker"}},
		{privateModels, "secretKeyRef: {name: hub, key: token}", []string{"Deployment/try-pupil-worker"}},
		{privateModels, "claimName: models", []string{"Deployment/try-pupil-worker"}},
	} {
		var in []string
		for _, o := range render(t, c.values).objects {
			if o.kind != "Secret" && strings.Contains(o.text, c.text) {
				in = append(in, o.kind+"/"+o.name)
			}
		}
		if !slices.Equal(in, c.in) {
			t.Errorf("with %q, %q is in %v, want %v", c.values, c.text, in, c.in)
		}
	}
}
