package dataset

import (
	"encoding/binary"
	"fmt"
	"io"
	"runtime"
	"sync"

	"pupil/internal/base/system"
	"pupil/internal/data/duplicate"
)

// findings holds what a survey has found and only the packing needs: a record for each image. Those of a large source are in a temporary file, which goes when
// it is collected. Several goroutines may use it.
type findings struct {
	file   *system.Scratch // nil: the images are few, or there is no room
	others sync.Map        // the records that are not in the file, by image
}

// record is what is known of an image that has been decoded.
type record struct {
	Signature  duplicate.Signature
	Checksum   uint32 // of the file that gave the statistics
	Statistics statistics
}

var recordSize = int64(binary.Size(record{}))

func newFindings(images int) *findings {
	const many = 500
	f := new(findings)
	if images < many {
		return f
	}
	if file, err := system.NewScratch("pupil-surveyed-*"); err == nil {
		f.file = file
		runtime.AddCleanup(f, func(file *system.Scratch) { _ = file.Close() }, file)
	}
	return f
}

func (f *findings) set(image int32, r *record) {
	if f.file == nil || binary.Write(io.NewOffsetWriter(f.file, int64(image)*recordSize), binary.LittleEndian, r) != nil {
		f.others.Store(image, r)
	}
}

func (f *findings) get(image int32) (r record, err error) {
	if kept, ok := f.others.Load(image); ok {
		return *kept.(*record), nil
	}
	defer runtime.KeepAlive(f)
	if err := binary.Read(io.NewSectionReader(f.file, int64(image)*recordSize, recordSize), binary.LittleEndian, &r); err != nil {
		return r, fmt.Errorf("read a temporary file: %w", err)
	}
	return r, nil
}
