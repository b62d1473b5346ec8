package s3

import (
	"testing"

	"pupil/storage/location"
)

func TestParametersAreShown(t *testing.T) {
	for name := range parameters {
		if address := "s3://bucket?" + name + "=x"; location.Redact(address) != address {
			t.Errorf("%s is shown as %s", address, location.Redact(address))
		}
	}
}
