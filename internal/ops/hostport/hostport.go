// Package hostport checks addresses of the form HOST:PORT.
package hostport

import (
	"fmt"
	"net"
	"strconv"
)

// maxLength is the longest DNS name with a port, in bytes.
const maxLength = 253 + len("[]:65535")

// Check requires an address that others can dial: a specific host and a non-zero port.
func Check(address string) error {
	if len(address) > maxLength {
		return fmt.Errorf("address %.40q... has %d bytes; the limit is %d", address, len(address), maxLength)
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return fmt.Errorf("address %q is not HOST:PORT", address)
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return fmt.Errorf("address %q: the port must be 1 to 65535", address)
	}
	if Any(host) {
		return fmt.Errorf("address %q is not a specific host that others can connect to", address)
	}
	return nil
}

// CheckListen requires an address to listen on. It allows a wildcard host and port 0.
func CheckListen(address string) error {
	_, port, err := net.SplitHostPort(address)
	if err == nil {
		_, err = strconv.ParseUint(port, 10, 16)
	}
	if err != nil {
		return fmt.Errorf("listen address %q is not HOST:PORT (port 0 picks a free port)", address)
	}
	return nil
}

// Any reports whether a host stands for all addresses of a machine: "", "0.0.0.0" or "::".
func Any(host string) bool {
	ip := net.ParseIP(host)
	return host == "" || ip != nil && ip.IsUnspecified()
}

// Loopback reports whether an address's host is an IP address that only this machine reaches.
func Loopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	ip := net.ParseIP(host)
	return err == nil && ip != nil && ip.IsLoopback()
}
