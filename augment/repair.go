package augment

import (
	"bytes"
	"encoding/binary"
	"image"
	"image/jpeg"
	"sync"
)

// Some files are whole to every browser, and lack what the decoders ask for. They are rewritten before they are decoded, or, where a file
// may be in order as it is, after the decoder has refused it: so no image changes that was read before.

// repairJPEG gives a JPEG that was refused what it may lack: the marker at its end, the standard's Huffman tables, which many webcams leave out,
// and Adobe's marker, without which the colours of four components are not known (they are then CMYK, inverted, as libjpeg's users take them).
// It returns nil if the file lacks none of them.
func repairJPEG(data []byte) []byte {
	scans, tables, ends := outline(data)
	marked := !fourComponents(data)
	if ends && tables && marked || scans == 0 {
		return nil
	}
	out := append(make([]byte, 0, len(data)+512), data[:2]...)
	if !marked {
		out = append(out, adobe(0)...)
	}
	if !tables {
		out = append(out, standardTables()...)
	}
	out = append(out, data[2:]...)
	if !ends {
		out = append(out, 0xff, 0xd9)
	}
	return out
}

// standardTables is the segment with the Huffman tables of T.81, K.3, which Go's encoder writes too.
var standardTables = sync.OnceValue(func() []byte {
	var file bytes.Buffer
	_ = jpeg.Encode(&file, image.NewRGBA(image.Rect(0, 0, 1, 1)), nil) // a Buffer does not fail
	segment := file.Bytes()[bytes.Index(file.Bytes(), []byte("\xff\xc4")):]
	return segment[:2+binary.BigEndian.Uint16(segment[2:])]
})

// outline counts the scans of a JPEG, and says whether it has Huffman tables and the marker at its end. What segments hold, such as a thumbnail, and what
// follows the end, such as the video of a motion photo, does not count. Bytes between segments are passed over, as decoders do (T.81, B.1.1).
func outline(data []byte) (scans int, tables, ends bool) {
	for {
		at := bytes.IndexByte(data, 0xff)
		if at < 0 || at+1 == len(data) {
			return scans, tables, false
		}
		marker := data[at+1]
		switch data = data[at+1:]; {
		case marker == 0xd9:
			return scans, tables, true
		case marker <= 1 || marker == 0xff || marker >= 0xd0 && marker <= 0xd8: // data of a scan, a fill byte, or a marker without a segment
		case len(data) < 3:
			return scans, tables, false
		default:
			if tables = tables || marker == 0xc4; marker == 0xda {
				scans++
			}
			data = data[min(1+int(binary.BigEndian.Uint16(data[1:])), len(data)):]
		}
	}
}

// adobe is the segment APP14, which says how the colours were transformed: 0 not at all, 1 to YCbCr.
func adobe(transform byte) []byte {
	return append([]byte("\xff\xee\x00\x0eAdobe\x00\x64\x00\x00\x00\x00"), transform)
}

// fourComponents says whether a JPEG has four components and no segment of Adobe's before its frame.
func fourComponents(data []byte) bool {
	for at := 2; at+10 <= len(data) && data[at] == 0xff; {
		marker := data[at+1]
		switch {
		case marker == 0xff: // a fill byte
			at++
			continue
		case marker == 0xee && bytes.HasPrefix(data[at+4:], []byte("Adobe")):
			return false
		case marker >= 0xc0 && marker <= 0xc2:
			return data[at+9] == 4
		case marker == 0xda:
			return false
		}
		at += 2 + int(binary.BigEndian.Uint16(data[at+2:]))
	}
	return false
}

// stillWebP makes a file of its own of an animation's first frame: the chunk ANMF holds its place and size, 16 bytes in all, and then the
// chunks of a still image. Other files come back as they are.
func stillWebP(data []byte) []byte {
	const header, chunk, frame = 12, 8, 16
	if len(data) < header+chunk+10 || string(data[12:16]) != "VP8X" || data[20]&2 == 0 {
		return data
	}
	for rest := data[header:]; len(rest) >= chunk; {
		size := uint64(binary.LittleEndian.Uint32(rest[4:]))
		if size > uint64(len(rest)-chunk) {
			return data
		}
		if body := rest[chunk : chunk+size]; string(rest[:4]) == "ANMF" && size >= frame {
			return webpFile(body[6:12], body[frame:])
		}
		rest = rest[min(chunk+size+size%2, uint64(len(rest))):]
	}
	return data
}

// webpFile is a still image of chunks. size is that of the canvas, as in the chunk VP8X.
func webpFile(size, chunks []byte) []byte {
	alpha := byte(0)
	if bytes.HasPrefix(chunks, []byte("ALPH")) {
		alpha = 1 << 4
	}
	body := append([]byte("WEBPVP8X\x0a\x00\x00\x00"), alpha, 0, 0, 0)
	body = append(append(body, size...), chunks...)
	return append(binary.LittleEndian.AppendUint32([]byte("RIFF"), uint32(len(body))), body...)
}
