package command

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testfile"
)

// TestAuditOfMovedImages: a run whose images are not where its record says is audited with a job file that says where they are.
func TestAuditOfMovedImages(t *testing.T) {
	const file = "../../deploy/examples/fashion.yaml"
	spec, err := job.Load(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	spec.Dataset.Train = "file:///gone/train"
	folder := t.TempDir()
	for name, content := range map[string]any{
		wire.RecordName: wire.Record{Job: spec.Name, Digest: spec.Digest(), Spec: spec}, wire.SummaryName: map[string]int{"steps": 50},
	} {
		data := testfile.Marshal(t, content)
		testfile.Write(t, filepath.Join(folder, name), data)
	}
	audit := func(more ...string) error {
		cmd := auditCommand()
		cmd.SetOut(io.Discard)
		cmd.SetArgs(append([]string{"--folder", folder}, more...))
		return cmd.ExecuteContext(t.Context())
	}
	if err := audit(); err == nil || !strings.Contains(err.Error(), "--job JOB.yaml") {
		t.Errorf("without a job file: error %v", err)
	}
	if err := audit("--job", file); err != nil {
		t.Errorf("with the job file: %v", err)
	}
}
