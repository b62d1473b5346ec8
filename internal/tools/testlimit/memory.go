package testlimit

import "runtime"

// Heap returns the bytes that are in use now. A test that compares two such figures cannot be parallel.
func Heap() int {
	var memory runtime.MemStats
	runtime.GC()
	runtime.GC() // This one empties the sync.Pools.
	runtime.ReadMemStats(&memory)
	return int(memory.HeapAlloc)
}
