package tflite_test

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"testing"

	flatbuffers "github.com/google/flatbuffers/go"

	"pupil/internal/net/graph"
	"pupil/internal/net/tflite"
	"pupil/internal/task/classes"
)

// table reads a flatbuffer's fields by their place in the schema.
type table struct{ flatbuffers.Table }

func root(data []byte) table {
	return table{flatbuffers.Table{Bytes: data, Pos: flatbuffers.GetUOffsetT(data)}}
}

func (t table) field(n int) flatbuffers.UOffsetT {
	return flatbuffers.UOffsetT(t.Offset(flatbuffers.VOffsetT(4 + 2*n)))
}

func (t table) at(p flatbuffers.UOffsetT) table {
	return table{flatbuffers.Table{Bytes: t.Bytes, Pos: t.Indirect(p)}}
}
func (t table) child(n int) table   { return t.at(t.Pos + t.field(n)) }
func (t table) item(n, i int) table { return t.at(t.Vector(t.field(n)) + flatbuffers.UOffsetT(4*i)) }
func (t table) bytes(n int) []byte  { return t.ByteVector(t.Pos + t.field(n)) }
func (t table) code(n int) byte     { return t.GetByte(t.Pos + t.field(n)) }
func (t table) real(n int) float32  { return t.GetFloat32(t.Vector(t.field(n))) }

// The way that MediaPipe takes to the normalisation and to the classes' names. make test-runtimes asks MediaPipe itself.
func TestMetadata(t *testing.T) {
	t.Run("colour", func(t *testing.T) { checkMetadata(t, 3) })
	t.Run("grey", func(t *testing.T) { checkMetadata(t, 1) })
}

func checkMetadata(t *testing.T, channels int) {
	b := graph.NewBuilder(4, channels)
	b.Input.Mean, b.Input.Std = []float64{0.5, 0.5, 0.5}[:channels], []float64{1, 1, 1}[:channels]
	b.Outputs[graph.Logits] = b.Linear(b.Pool(0), "fc", 2, "", graph.Init{}, graph.Init{})
	const labels = "1 car\nleer\n"
	file, err := tflite.Write(b.Bind(b.NewState()).Lower(graph.Logits), tflite.Options{
		RGB: channels == 1, Readout: classes.Task{}.Readout(make([]string, b.Shape(graph.Logits).C), nil), Labels: []byte(labels),
	})
	if err != nil {
		t.Fatal(err)
	}
	model := root(file)
	if images := model.item(2, 0).item(0, 0); images.GetInt32(images.Vector(images.field(0))+12) != 3 {
		t.Error("the input does not have three channels")
	}
	entry := model.item(6, 1)
	data := model.item(4, int(entry.GetUint32(entry.Pos+entry.field(1)))).bytes(0)
	if string(entry.bytes(0)) != "TFLITE_METADATA" || string(data[4:8]) != "M001" {
		t.Fatalf("the metadata are %q, of the kind %q", entry.bytes(0), data[4:8])
	}
	input, output := root(data).item(3, 0).item(2, 0), root(data).item(3, 0).item(3, 0)
	if content := input.child(3); content.code(0) != 2 || content.child(1).code(0) != 1 {
		t.Error("the input is no image in RGB")
	}
	if unit := input.item(4, 0); unit.code(0) != 1 || unit.child(1).real(0) != 0 || unit.child(1).real(1) != 1 {
		t.Error("the input is normalised once more")
	}
	archive, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		t.Fatal(err)
	}
	named := output.item(6, 0)
	if got, err := fs.ReadFile(archive, string(named.bytes(0))); string(got) != labels || named.code(2) != 2 || archive.File[0].Method != zip.Store {
		t.Errorf("labels %q of type %d, method %d, %v", got, named.code(2), archive.File[0].Method, err)
	}
}
