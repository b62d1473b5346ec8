//go:build integration

package command

import (
	"testing"

	"pupil/internal/tools/teststore"
)

func TestStudentOnMinIO(t *testing.T) { onStore(t, teststore.MinIO(t)) }
