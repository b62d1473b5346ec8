//go:build integration

package main

import (
	"testing"

	"pupil/internal/tools/teststore"
)

func TestStudentOnMinIO(t *testing.T) { onStore(t, teststore.MinIO(t)) }
