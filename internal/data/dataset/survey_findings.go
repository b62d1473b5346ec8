package dataset

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"runtime"

	"pupil/internal/base/system"
	"pupil/internal/data/duplicate"
)

// findings holds what a survey has found and only the packing needs: a record for each image. Those of a large source lie in a temporary file, which goes when
// it is collected.
type findings struct {
	records []byte
	from    io.ReaderAt
}

// record is what is known of an image that has been decoded.
type record struct {
	Signature  duplicate.Signature
	Checksum   uint32 // of the file that gave the statistics
	Statistics statistics
}

var recordSize = binary.Size(record{})

func newFindings(images int) *findings {
	s := &findings{records: make([]byte, images*recordSize)}
	s.from = bytes.NewReader(s.records)
	return s
}

// set stores the record of an image. Several goroutines may call it, until spill.
func (s *findings) set(image int, r *record) {
	_, _ = binary.Encode(s.records[image*recordSize:], binary.LittleEndian, r) // it fits
}

// spill moves the records into a file, if they are many and there is room.
func (s *findings) spill() {
	const many = 1 << 16 // bytes
	if len(s.records) < many {
		return
	}
	file, err := system.NewScratch("pupil-surveyed-*")
	if err != nil {
		return
	}
	runtime.AddCleanup(s, func(file *system.Scratch) { _ = file.Close() }, file)
	if _, err := file.Write(s.records); err == nil {
		s.records, s.from = nil, file
	}
}

func (s *findings) get(image int32) (r record, err error) {
	defer runtime.KeepAlive(s)
	if err := binary.Read(io.NewSectionReader(s.from, int64(image)*int64(recordSize), int64(recordSize)), binary.LittleEndian, &r); err != nil {
		return r, fmt.Errorf("read a temporary file: %w", err)
	}
	return r, nil
}
