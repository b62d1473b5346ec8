package filing

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/data/source"
)

const journalFile = source.SortedJournal

// entry says where a file was put. Without it, nobody could tell a person's correction from an earlier answer.
type entry struct {
	Source   string   `json:"source"`
	Sum      string   `json:"sha256"`
	Name     string   `json:"name"`
	Folders  []string `json:"folders"`
	Sidecars []string `json:"sidecars,omitempty"` // sums of the XMP files as they were copied, since they may get keywords afterwards
}

// recorded is a file's name as it comes back from JSON, which replaces bytes that are not UTF-8.
func recorded(path string) string { return string([]rune(filepath.Base(path))) }

// key is the same wherever a card is mounted.
func (e entry) key() string { return e.Sum + recorded(e.Source) }

// journal has a line for each entry, of which a file's last one counts. Its lock keeps other processes out of the folder.
type journal struct {
	file      disk.File
	entries   map[string]entry  // by key
	originals map[string]string // the sources' names, by those of their copies
}

func openJournal(root string) (*journal, error) {
	f, err := disk.OpenFile(filepath.Join(root, journalFile), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}
	if errors.Is(system.Lock(f.File, false), system.ErrLocked) { // not every file system has locks
		return nil, errors.Join(fmt.Errorf("another process is sorting into %s; wait for it to finish", root), f.Close())
	}
	data, err := io.ReadAll(f)
	if err == nil && len(data) > 0 && data[len(data)-1] != '\n' {
		_, err = f.Write([]byte("\n"))
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	j := &journal{f, map[string]entry{}, map[string]string{}}
	for line := range bytes.Lines(data) {
		var e entry
		if json.Unmarshal(line, &e) == nil { // the file of a torn line is found by its content
			j.remember(e)
		}
	}
	return j, nil
}

func (j *journal) remember(e entry) {
	j.entries[e.key()], j.originals[recorded(e.Name)] = e, recorded(e.Source)
}

func (j *journal) add(e entry) error {
	if reflect.DeepEqual(j.entries[e.key()], e) {
		return nil
	}
	j.remember(e)
	return json.NewEncoder(j.file).Encode(e)
}
