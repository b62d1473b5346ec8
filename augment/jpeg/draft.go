package jpeg

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// DecodeDraft returns a half or a quarter of a file's size, in a fraction of the time of Decode. Of each block it reads only the frequencies that so many pixels
// can show, and passes over the other coefficients several at a time. A fine texture thus leaves far less moiré than in the means of DecodeReduced. It refuses
// the same files, except for progressive ones; see draftScans.
func DecodeDraft(data []byte, factor int) (*Image, bool) {
	if factor != 2 && factor != 4 {
		return nil, false
	}
	d := newDecoder(data)
	defer d.release()
	if !d.open() {
		d.reset(data)
		return d.draftScans(factor)
	}
	parts := make([]draft, len(d.components))
	for i := range parts {
		parts[i] = d.newDraft(&d.components[i], factor)
		if i > 0 && parts[i].ac == parts[i-1].ac {
			parts[i].skips = parts[i-1].skips
		} else {
			parts[i].skips = newSkipTable(parts[i].ac)
		}
	}
	m, units := d.newReduced(factor), 0
	var in interval
	var low [64]int32
	for my := range d.down {
		for mx := range d.across {
			if units == 0 || d.restart > 0 && units%d.restart == 0 {
				if units > 0 && (!in.ended() || !d.restarted(units/d.restart-1)) {
					return nil, false
				}
				in = d.nextInterval()
			}
			for i := range parts {
				if !parts[i].unit(&in, mx, &low) {
					return nil, false
				}
			}
			units++
		}
		d.draftRows(m, parts, my, factor)
	}
	marker, ok := d.bits.marker()
	return m, ok && in.ended() && marker == markerEOI
}

// draft has the samples of a component in one row of minimum coded units.
type draft struct {
	*component
	skips        *skipTable
	across, down int       // pixels of the result that a block covers, and the frequencies that it keeps
	needs        int       // coefficients in the zigzag order, up to the last that it keeps
	weights      [64]int32 // the quantization of those that it keeps, and otherwise 0
	quarters     []uint8   // two rows of samples for a row of blocks that cover 2 x 2 pixels; other blocks are in the component's plane
	row          int       // quarters from one row to the next
}

func (d *decoder) newDraft(c *component, factor int) draft {
	p := draft{component: c, across: 8 / factor * d.h / c.h, down: 8 / factor * d.v / c.v}
	for k, at := range natural {
		if int(at%8) < p.across && int(at/8) < p.down {
			p.needs, p.weights[k] = k+1, c.quantization[k]
		}
	}
	if p.across == 2 && p.down == 2 {
		p.row = 2 * d.across * c.h
		p.quarters = make([]uint8, 2*c.v*p.row)
	} else {
		c.pix = make([]uint8, c.stride*c.v*8)
	}
	return p
}

// unit reads the component's blocks of a minimum coded unit.
func (p *draft) unit(in *interval, mx int, low *[64]int32) bool {
	for y := range p.v {
		for x := mx * p.h; x < (mx+1)*p.h; x++ {
			if !in.block(p, low[:p.needs]) {
				return false
			}
			p.put(x, y, low)
		}
	}
	return true
}

// put writes the samples of the block at (x, y) in the row of units. low has its coefficients in the zigzag order, which are 0 afterwards.
func (p *draft) put(x, y int, low *[64]int32) {
	if p.quarters != nil {
		p.putQuarters(x, y, (*[5]int32)(low[:]))
		return
	}
	var coefficients [64]int32
	last := 0
	for k, v := range low[:p.needs] {
		if v != 0 {
			coefficients[natural[k]&63], low[k], last = v*p.weights[k], 0, k
		}
	}
	p.write(x, y, last, &coefficients)
}

// putQuarters is put for the most numerous blocks, whose means need no transform.
func (p *draft) putQuarters(x, y int, low *[5]int32) {
	// What the mean of a quarter has of a block's DC coefficient, of its lowest wave along one axis, and of that along both, in 4,096ths.
	const flat, slope, saddle = 512, 464, 420
	sample := func(sum int64) uint8 { return uint8(min(max((sum+1<<11)>>12+128, 0), 255)) }
	wave := func(k int) int64 { return int64(low[k]) * int64(p.weights[k]) }
	mean, left, top, both := flat*wave(0), slope*wave(1), slope*wave(2), saddle*wave(4)
	upper, lower := p.quarters[2*(y*p.row+x):][:2], p.quarters[(2*y+1)*p.row+2*x:][:2]
	upper[0], upper[1] = sample(mean+top+left+both), sample(mean+top-left-both)
	lower[0], lower[1] = sample(mean-top+left-both), sample(mean-top-left+both)
	*low = [5]int32{}
}

// draftRows fills the rows of m that a row of minimum coded units covers.
func (d *decoder) draftRows(m *Image, parts []draft, my, factor int) {
	spare, count := d.spareRows(), 8*d.v/factor
	for y := range min(count, m.Height-my*count) {
		var rows [3][]uint8
		for i := range parts {
			if p := &parts[i]; p.quarters != nil {
				rows[i] = p.quarters[y*p.row:][:m.Width]
			} else {
				rows[i] = spare[i*m.Width:][:m.Width]
				p.means(rows[i], y, 8/p.across, 8/p.down, p.height-my*8*p.v)
			}
		}
		m.putRow(my*count+y, rows)
	}
}

// interval is the data between two markers without its stuffed bytes, so that any bit of it can be read without a test.
type interval struct {
	data     []byte // with room for one more block after its end
	at, bits int
}

// nextInterval copies the data up to the next marker.
func (d *decoder) nextInterval() interval {
	const longestBlock = 64 * 32 / 8
	rest, clean := d.data[d.pos:], d.planes[:0]
	for {
		i := bytes.IndexByte(rest, 0xff)
		if i < 0 || i+1 == len(rest) || rest[i+1] != 0 {
			if i < 0 {
				i = len(rest)
			}
			clean, d.pos = append(clean, rest[:i]...), len(d.data)-len(rest)+i
			break
		}
		clean, rest = append(clean, rest[:i+1]...), rest[i+2:]
	}
	d.planes = slices.Grow(clean, longestBlock+8)
	return interval{data: d.planes[:len(clean)+longestBlock+8], bits: 8 * len(clean)}
}

// ended reports whether less than a byte is left.
func (in *interval) ended() bool { return in.bits-in.at < 8 }

// peek returns 57 bits or more from a position on, the first of them highest.
func peek(data []byte, at int) uint64 { return binary.BigEndian.Uint64(data[at>>3:]) << (at & 7) }

// block reads the first coefficients of a block into low, in the zigzag order, and passes over the others.
func (in *interval) block(p *draft, low []int32) bool {
	data, at := in.data, in.at
	queue := peek(data, at)
	symbol, length := p.dc.next(queue)
	size := int(symbol)
	if length == 0 || size > 11 {
		return false
	}
	if at += length + size; size > 0 {
		p.last += extend(int32(queue<<(length&63)>>((64-size)&63)), size)
	}
	if low[0] = p.last; p.last != int32(int16(p.last)) {
		return false
	}
	for k := 1; k < 64; {
		if k >= len(low) {
			if at, k = p.skips.pass(data, at, k); k >= endOfBlock {
				break
			}
		}
		queue = peek(data, at)
		if symbol, length = p.ac.next(queue); length == 0 {
			return false
		}
		size = int(symbol & 15)
		if at, k = at+length+size, k+int(symbol>>4); symbol == 0 {
			break
		} else if size == 0 && symbol != 0xf0 || size > 0 && k > 63 {
			return false
		} else if size > 0 && k < len(low) {
			low[k] = extend(int32(queue<<(length&63)>>((64-size)&63)), size)
		}
		k++
	}
	in.at = at
	return at <= in.bits
}

// A skipTable looks at skipBits, and an entry passes mostSkipped at most, so that a peek has enough for four.
const skipBits, mostSkipped = 12, 14

// skipTable says, for the next bits, what the codes that they hold entirely add up to. The last code's value may lie beyond them.
type skipTable [1 << skipBits]struct {
	bits   uint8
	passed uint8 // coefficients, and endOfBlock more if that is the last code; 64: the first code is too long, or damaged
}

func newSkipTable(ac *huffmanTable) *skipTable {
	t := new(skipTable)
	for window := range t {
		bits, passed := 0, 0
		for bits < skipBits && passed < endOfBlock {
			symbol, length := ac.next(uint64(window) << (64 - skipBits + bits))
			size, step := int(symbol&15), int(symbol>>4)+1
			if length == 0 || bits+length > skipBits || bits+length+size > mostSkipped || size == 0 && symbol != 0 && symbol != 0xf0 || passed+step >= 64 {
				break
			}
			if bits += length + size; symbol == 0 {
				step = endOfBlock
			}
			passed += step
		}
		if bits == 0 {
			passed = 64
		}
		t[window].bits, t[window].passed = uint8(bits), uint8(passed)
	}
	return t
}

// pass goes on from coefficient k at some bit. It stops after the end of the block, for which k is endOfBlock, or before a code that must be read by itself.
func (t *skipTable) pass(data []byte, at, k int) (int, int) {
	for {
		queue := peek(data, at)
		for range 4 {
			e := t[queue>>(64-skipBits)]
			next := k + int(e.passed)
			if next >= 64 {
				if next&^63 == endOfBlock {
					return at + int(e.bits), endOfBlock
				}
				return at, k // The last coefficient may come within the entry.
			}
			at, k, queue = at+int(e.bits), next, queue<<(e.bits&63)
		}
	}
}
