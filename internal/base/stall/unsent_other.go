//go:build !linux

package stall

import "net"

// unsent is known only on Linux.
func unsent(net.Conn) int { return 0 }
