package jpeg

import (
	"bytes"
	"encoding/binary"
	"slices"

	"pupil/internal/kernel"
)

// DecodeDraft is about DecodeReduced, in a fraction of its time. For a quarter or an eighth of the size, it reads only the lowest frequencies of each
// block, and passes over the other coefficients several at a time. It refuses the same files, except for progressive ones; see draftScans.
func DecodeDraft(data []byte, factor int) (*Image, bool) {
	if factor != 4 && factor != 8 {
		return DecodeReduced(data, factor)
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
	for my := range d.down {
		for mx := range d.across {
			if units == 0 || d.restart > 0 && units%d.restart == 0 {
				if units > 0 && (!in.ended() || !d.restarted(units/d.restart-1)) {
					return nil, false
				}
				in = d.nextInterval()
			}
			for i := range parts {
				if !parts[i].unit(&in, mx) {
					return nil, false
				}
			}
			units++
		}
		d.draftRows(m, parts, my*8*d.v/factor, 8*d.v/factor)
	}
	marker, ok := d.bits.marker()
	return m, ok && in.ended() && marker == markerEOI
}

// draft has the samples of a component in one row of minimum coded units. A block gives its mean, or else the means of its four quarters.
type draft struct {
	*component
	skips        *skipTable
	side         int // samples of a block, each way
	across, down int // pixels of the result that a block covers
	samples      []uint8
	row          int // samples from one row to the next
}

func (d *decoder) newDraft(c *component, factor int) draft {
	p := draft{component: c, across: 8 / factor * d.h / c.h, down: 8 / factor * d.v / c.v}
	p.side = min(2, max(p.across, p.down))
	p.row = d.across * c.h * p.side
	p.samples = make([]uint8, p.row*c.v*p.side)
	return p
}

// lowest are the first coefficients of a block in the zigzag order, as far as a draft may need them.
type lowest [5]int32

// needs is how many of them it does need.
func (p *draft) needs() int { return (p.side-1)*4 + 1 }

// unit reads the component's blocks of a minimum coded unit.
func (p *draft) unit(in *interval, mx int) bool {
	for y := range p.v {
		for x := mx * p.h; x < (mx+1)*p.h; x++ {
			var low lowest
			if !in.block(p, low[:p.needs()]) {
				return false
			}
			p.put(x, y, &low)
		}
	}
	return true
}

// put writes the samples of the block at (x, y) in the row of units.
func (p *draft) put(x, y int, low *lowest) {
	// What the mean of a quarter has of a block's DC coefficient, of its lowest wave along one axis, and of that along both, in 4,096ths.
	const flat, slope, saddle = 512, 464, 420
	sample := func(sum int64) uint8 { return uint8(min(max((sum+1<<11)>>12+128, 0), 255)) }
	q := p.quantization
	mean := flat * int64(low[0]) * int64(q[0])
	if p.side == 1 {
		p.samples[y*p.row+x] = sample(mean)
		return
	}
	var left, top, both int64
	if p.across > 1 {
		left = slope * int64(low[1]) * int64(q[1])
	}
	if p.down > 1 {
		top = slope * int64(low[2]) * int64(q[2])
	}
	if p.across > 1 && p.down > 1 {
		both = saddle * int64(low[4]) * int64(q[4])
	}
	upper, lower := p.samples[2*(y*p.row+x):][:2], p.samples[(2*y+1)*p.row+2*x:][:2]
	upper[0], upper[1] = sample(mean+top+left+both), sample(mean+top-left-both)
	lower[0], lower[1] = sample(mean-top+left-both), sample(mean-top-left+both)
}

// draftRows fills so many rows of m, from the first on. Samples that cover several pixels are repeated.
func (d *decoder) draftRows(m *Image, parts []draft, first, count int) {
	spare := d.spareRows()
	for y := range min(count, m.Height-first) {
		var rows [3][]uint8
		for i := range parts {
			p := &parts[i]
			if rows[i] = p.samples[y*p.side/p.down*p.row:]; p.across != p.side {
				samples := rows[i]
				rows[i] = spare[i*m.Width:]
				for x := range m.Width {
					rows[i][x] = samples[x*p.side/p.across]
				}
			}
		}
		if dst := m.Pix[(first+y)*m.Width*m.Channels:][:m.Width*m.Channels]; m.Channels == 1 {
			copy(dst, rows[0])
		} else {
			kernel.FromYCbCr(dst, rows[0][:m.Width], rows[1][:m.Width], rows[2][:m.Width])
		}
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
