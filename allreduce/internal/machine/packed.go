package machine

import "pupil/allreduce/internal/frame"

// fills reports whether a message's elements can be those of a chunk.
func (m *Machine) fills(b *bucket, f frame.Frame) bool {
	return f.DType == b.dtype || f.DType == frame.Packed && b.dtype == frame.Int32
}

// input is a frame with a copy of this rank's input to a chunk.
func (m *Machine) input(b *bucket, i int) frame.Frame {
	return m.copyChunk(b, i, frame.Trail(0).Add(m.c.Rank), b.dtype == frame.Int32)
}

// copyChunk is a frame with a chunk of the bucket's data, which is the sum over some ranks. It is packed only if that makes it shorter.
func (m *Machine) copyChunk(b *bucket, i int, of frame.Trail, pack bool) frame.Frame {
	part := b.chunk(i)
	f, packed := m.c.Pool.New(m.dataHeader(b, i, of), len(part)), 0
	if pack {
		packed = frame.Pack(f.Payload(), part)
	}
	if packed > 0 {
		f.DType, f.Buffer = frame.Packed, f.Buffer[:frame.HeaderSize+packed]
	} else {
		copy(f.Payload(), part)
	}
	f.Seal()
	return f
}

// add adds this rank's input to a partial sum, and returns the sum, held once: f itself, unless that is packed. overflow is that of frame.Add.
func (m *Machine) add(b *bucket, i int, f frame.Frame) (sum frame.Frame, overflow bool) {
	of := f.Contributors.Add(m.c.Rank)
	if f.DType == frame.Packed {
		frame.AddPacked(b.chunk(i), f.Payload()) // the input is needed only once
		return m.copyChunk(b, i, of, true), false
	}
	overflow = frame.Add(f.DType, f.Payload(), b.chunk(i))
	sum = f.Keep()
	sum.Header = m.dataHeader(b, i, of)
	sum.Seal()
	return sum, overflow
}

// copyTotal writes a total to the place of this rank's input.
func (b *bucket) copyTotal(i int, f frame.Frame) {
	if f.DType == frame.Packed {
		frame.Unpack(b.chunk(i), f.Payload())
		return
	}
	copy(b.chunk(i), f.Payload())
}
