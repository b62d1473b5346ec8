//go:build linux

package main

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"

	"pupil/internal/data/dataset"
	"pupil/internal/ops/netns"
	"pupil/storage/location"
)

// ddpRun is a training by ranks of peers/ddp.py.
type ddpRun []*process

func (b *scaleOut) startDDP(ctx context.Context, workers, rank int) (trainingRun, error) {
	if err := b.findPython(ctx); err != nil {
		return nil, err
	}
	bucket, err := location.Open(ctx, b.spec.Dataset.Train)
	if err != nil {
		return nil, err
	}
	images, err := dataset.Open(ctx, bucket)
	if err != nil {
		return nil, err
	}
	for _, m := range b.machines.machines[len(b.peers):workers] {
		p, err := b.start(ctx, m.Command(b.script("ddp.py")), 1, "GLOO_SOCKET_IFNAME="+netns.Device)
		if err != nil {
			return nil, err
		}
		b.peers = append(b.peers, p)
		if err := m.cpu.add(p.cmd.Process.Pid); err != nil {
			return nil, err
		}
	}
	student := b.spec.Student
	student.Outputs = cmp.Or(student.Outputs, len(images.Manifest().Classes), 128) // as many as a face has features
	file := filepath.Join(b.folder, fmt.Sprint("ddp-", workers, "-", rank))
	return ddpRun(b.peers), inParallel(workers, func(i int) error {
		return b.peers[i].call("open", object{"rank": i, "size": workers, "file": file, "student": student, "batch": b.batch, "low_rank": rank}, nil)
	})
}

func (r ddpRun) advance(context.Context) (int, error) {
	return 1, inParallel(len(r), func(i int) error { return r[i].call("run", nil, nil) })
}

// close leaves the processes for the next training, which replaces this one.
func (ddpRun) close() {}
