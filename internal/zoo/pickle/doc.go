// Package pickle reads what Python's pickle module wrote, without running anything that is in it.
//
// A pickle is a program for a machine with a stack, which here makes plain values alone. A function or class that it names is one that
// the caller knows, or becomes an Object that says how it was called.
package pickle
