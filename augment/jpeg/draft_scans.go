package jpeg

import "bytes"

// mostInBlocks bounds the pixels of a progressive file's draft, since all its blocks are in memory at once.
const mostInBlocks = 1 << 26

// draftScans is DecodeDraft for a progressive file of grey or YCbCr. It reads the scans of DC coefficients, and the first ones of the lowest frequencies.
// Damage within the others goes unnoticed, and changes nothing.
func (d *decoder) draftScans(factor int) (*Image, bool) {
	if width, height, _ := Size(d.data); width*height > mostInBlocks {
		return nil, false
	}
	defer clear(d.memory[:]) // The pool must not keep the blocks.
	read := d.scans(func() bool {
		if !d.progressive || d.plain || len(d.components) > 3 || max(d.h, d.v) > 2 {
			return false
		}
		s := &d.scanning
		if s.first == 0 || s.high == 0 && s.first < d.newDraft(s.parts[0], factor).needs {
			return d.scanData()
		}
		return d.skipScan()
	})
	if !read {
		return nil, false
	}
	m, parts := d.newReduced(factor), make([]draft, len(d.components))
	for i := range parts {
		parts[i] = d.newDraft(&d.components[i], factor)
	}
	for my := range d.down {
		for i := range parts {
			parts[i].putBlocks(my)
		}
		d.draftRows(m, parts, my, factor)
	}
	return m, true
}

// skipScan moves to the marker that ends a scan's data.
func (d *decoder) skipScan() bool {
	for {
		i := bytes.IndexByte(d.data[d.pos:], 0xff)
		if i < 0 || d.pos+i+1 == len(d.data) {
			return false
		}
		d.pos += i
		if m := d.data[d.pos+1]; m != 0 && m != 0xff && (m < markerRST0 || m > markerRST7) {
			return true
		}
		d.pos++
	}
}

// putBlocks writes the samples of a row of minimum coded units, from the blocks that the scans have filled.
func (p *draft) putBlocks(my int) {
	across := p.stride / 8
	var low [64]int32
	for y := range p.v {
		row := p.blocks[(my*p.v+y)*across:][:across]
		for x := range row {
			for k := range p.needs {
				low[k] = int32(row[x].coefficients[k])
			}
			p.put(x, y, &low)
		}
	}
}
