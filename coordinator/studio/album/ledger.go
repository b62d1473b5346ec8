package album

import (
	"bufio"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"

	"pupil/internal/base/disk"
)

// ledger is an append-only file of records that can be computed again. A record is its length and CRC-32, a key, and a value. The first damaged one ends
// the file.
type ledger struct{ file disk.File }

const (
	recordHead    = 8
	longestRecord = 1 << 20
)

// openLedger hands each record to visit, which must copy what it keeps.
func openLedger(path string, visit func(key uint64, value []byte)) (*ledger, error) {
	if err := disk.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	file, err := disk.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	end := readRecords(bufio.NewReaderSize(file, 1<<20), visit)
	if err = file.Truncate(end); err == nil {
		_, err = file.Seek(end, io.SeekStart)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &ledger{file}, nil
}

// readRecords returns the length of the whole records.
func readRecords(r io.Reader, visit func(key uint64, value []byte)) (end int64) {
	head, room := make([]byte, recordHead), make([]byte, longestRecord)
	for {
		if _, err := io.ReadFull(r, head); err != nil {
			return end
		}
		length := binary.LittleEndian.Uint32(head)
		if length < 8 || length > longestRecord {
			return end
		}
		body := room[:length]
		if _, err := io.ReadFull(r, body); err != nil || crc32.ChecksumIEEE(body) != binary.LittleEndian.Uint32(head[4:]) {
			return end
		}
		visit(binary.LittleEndian.Uint64(body), body[8:])
		end += recordHead + int64(length)
	}
}

func (l *ledger) append(key uint64, value []byte) error {
	record := append(binary.LittleEndian.AppendUint64(make([]byte, recordHead), key), value...)
	binary.LittleEndian.PutUint32(record, uint32(len(record)-recordHead))
	binary.LittleEndian.PutUint32(record[4:], crc32.ChecksumIEEE(record[recordHead:]))
	_, err := l.file.Write(record)
	return err
}

func (l *ledger) close() {
	if l != nil {
		l.file.Close() // what is lost is computed again
	}
}
