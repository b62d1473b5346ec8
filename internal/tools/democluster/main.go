// Command democluster is `make demo-cluster`: it starts MinIO, has `coordinator chaos` train the example twice, and explains the result. It runs in the
// root of the tree, with the path of the coordinator as its argument.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"pupil/internal/tools/teststore"
)

// report is the part of chaos's that the demo shows.
type report struct {
	Steps  int
	Faults int
	SHA256 string `json:"sha256"`
	Quiet  string `json:"quiet_sha256"`
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: democluster COORDINATOR")
	}
	if err := run(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

func run(coordinator string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	folder, err := os.MkdirTemp("", "pupil-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)

	fmt.Println("1. Starting MinIO, an S3 store for the checkpoints and the student. The first time, it is installed.")
	store, stopStore, err := teststore.StartMinIO(ctx, filepath.Join(folder, "store"))
	if err != nil {
		return err
	}
	defer stopStore()
	if err := store.MakeBucket(ctx, "demo"); err != nil {
		return err
	}

	fmt.Print("2. Distilling the example's teacher twice, on three workers: first undisturbed (the quiet run), then with three\n" +
		"   coordinators, while the leader and a worker are killed with SIGKILL. Each is restarted five seconds later.\n" +
		"   A short run first measures this machine's pace, so that both take about 20 seconds.\n\n")
	r, err := train(ctx, coordinator, store.Endpoint, folder)
	if err != nil {
		return err
	}
	fmt.Printf("\n3. Both runs have made %d steps. The SHA-256 of their weights:\n\n   undisturbed  %s\n   with kills   %s\n\n", r.Steps, r.Quiet, r.SHA256)
	if r.Faults != 2 {
		return errors.New("the run ended before both kills; the machine became faster after its pace was measured, so try again")
	}
	fmt.Println("The kills changed no bit, and no image was skipped or used twice.")
	return nil
}

// train fails unless both runs have the same weights, and have used each sample once.
func train(ctx context.Context, coordinator, endpoint, folder string) (r report, err error) {
	cmd := exec.CommandContext(ctx, coordinator, "chaos", "deploy/examples/demo.yaml", "--set", "lanes=4", "--set", "dataset.test=", "--fit-steps",
		"--coordinators", "3", "--workers", "3", "--schedule", "internal/tools/democluster/faults.yaml", "--storage", "s3://demo/runs", "--json")
	cmd.Env = append(append(cmd.Environ(), teststore.Environment()...),
		"PUPIL_S3_CREDENTIALS=env", "PUPIL_S3_ENDPOINT="+endpoint, "PUPIL_CACHE_DIR="+filepath.Join(folder, "cache"))
	cmd.Stderr = os.Stdout
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // it ends its processes first
	out, err := cmd.Output()
	if err != nil {
		return r, fmt.Errorf("coordinator chaos: %w", err)
	}
	return r, json.Unmarshal(out, &r)
}
