package torchfile

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"pupil/internal/zoo/pickle"
	"pupil/storage/safetensors"
)

// ErrFormat says that a file holds no weights that this package reads. Every error of Decode wraps it.
var ErrFormat = errors.New("not PyTorch weights")

// magic begins the older format: a pickle of protocol 2 or later that holds the number 0x1950a86a20f9469cfc6c.
const magic = "\x8a\x0a\x6c\xfc\x9c\x46\xf9\x20\x6a\xa8\x50\x19."

// Is reports whether a file begins as one of torch.save does: a zip archive, or a pickle with the magic number. The first 32
// bytes are enough.
func Is(data []byte) bool {
	if len(data) < 11 || data[0] != 0x80 {
		return bytes.HasPrefix(data, []byte("PK\x03\x04"))
	}
	if data[2] == 0x95 { // from protocol 4 on a frame begins, with a length of 8 bytes
		return bytes.HasPrefix(data[11:], []byte(magic))
	}
	return bytes.HasPrefix(data[2:], []byte(magic))
}

// Decode returns the weights of a whole file, in its order. The tensors' data alias the argument, which must not change while
// they are used.
func Decode(data []byte) (*safetensors.File, error) {
	read := legacy
	if bytes.HasPrefix(data, []byte("PK\x03\x04")) {
		read = archive
	} else if !Is(data) {
		return nil, fmt.Errorf("%w: it is neither a zip archive nor a pickle from torch.save", ErrFormat)
	}
	root, err := read(data)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	f, err := weights(root, len(data))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	return f, nil
}

// archive reads the zip format: NAME/data.pkl, and the storages as NAME/data/KEY.
func archive(data []byte) (any, error) {
	z, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, fmt.Errorf("a zip archive that cannot be read (%w): it is truncated or damaged; download it again", err)
	}
	members := make(map[string]*zip.File, len(z.File))
	root := ""
	for _, f := range z.File {
		members[f.Name] = f
		if folder, ok := strings.CutSuffix(f.Name, "/data.pkl"); ok && !strings.Contains(folder, "/") {
			root = folder
		}
	}
	member := func(name string) ([]byte, error) {
		f := members[root+"/"+name]
		if f == nil {
			return nil, fmt.Errorf("there is no %s in the archive: it is incomplete", name)
		}
		at, err := f.DataOffset()
		size := f.UncompressedSize64
		if err != nil || f.Method != zip.Store || at < 0 || uint64(at) > uint64(len(data)) || size > uint64(len(data))-uint64(at) {
			return nil, fmt.Errorf("%s is compressed or truncated in the archive, but torch.save stores it uncompressed", name)
		}
		return data[at:][:size:size], nil
	}
	switch {
	case members[root+"/constants.pkl"] != nil:
		return nil, errors.New("a TorchScript program (torch.jit.save); save only the weights, in Python with torch.save(torch.jit.load(FILE).state_dict(), " +
			"\"weights.pth\")")
	case root == "":
		return nil, errors.New("a zip archive without data.pkl, so not from torch.save; if it contains weights, unpack it")
	}
	if order, err := member("byteorder"); err == nil && string(order) == "big" {
		return nil, errors.New("it was written on a big-endian machine; save it on a little-endian one")
	}
	program, err := member("data.pkl")
	if err != nil {
		return nil, err
	}
	m := pickle.Machine{Data: program, Call: call, Persistent: func(id pickle.Tuple) (any, error) {
		a, err := storage(id)
		if err == nil {
			a.bytes, err = member("data/" + a.key)
		}
		return a, err
	}}
	return m.Read()
}

// legacy reads the older format: the magic number, the protocol, facts of the machine, the value, the keys of the storages,
// each a pickle, and then the storages: 8 bytes for the number of elements, and the elements.
func legacy(data []byte) (any, error) {
	areas := map[string][]*area{}
	m := pickle.Machine{Data: data, Call: call, Persistent: func(id pickle.Tuple) (any, error) {
		if len(id) > 1 && id[0] == any("module") { // a class, and the source that it had
			return id[1], nil
		}
		a, err := storage(id)
		if err != nil {
			return nil, err
		}
		whole := a
		if a.whole != nil {
			whole = a.whole
		}
		areas[a.key] = append(areas[a.key], whole)
		return a, nil
	}}
	var values [5]any
	for i := range values {
		v, err := m.Read()
		if err != nil {
			return nil, err
		}
		values[i] = v
	}
	if protocol, _ := values[1].(int64); protocol != 1001 {
		return nil, fmt.Errorf("protocol %d, but only 1001 is supported", protocol)
	}
	keys, ok := values[4].(*pickle.List)
	if !ok {
		return nil, errors.New("there is no list of storages after the values")
	}
	rest := m.Data
	for _, k := range keys.Items {
		key, ok := k.(string)
		known := areas[key]
		if !ok || len(known) == 0 {
			return nil, fmt.Errorf("storage %.80s belongs to no tensor, or appears twice", key)
		}
		size := dtypes[known[0].class].Size()
		if size == 0 {
			return nil, fmt.Errorf("it has elements of the unsupported type %s", known[0].class)
		}
		if len(rest) < 8 || binary.LittleEndian.Uint64(rest) > uint64(len(rest)-8)/uint64(size) {
			return nil, errors.New("it ends inside the tensors, so it is truncated; download it again")
		}
		n := int(binary.LittleEndian.Uint64(rest)) * size
		for _, a := range known {
			a.bytes = rest[8 : 8+n : 8+n]
		}
		rest = rest[8+n:]
		delete(areas, key)
	}
	return values[3], nil
}
