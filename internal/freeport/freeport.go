// Package freeport reserves loopback addresses for the programs that tests and benchmarks start.
package freeport

import (
	"errors"
	"fmt"
	"runtime"
	"syscall"
)

// Address returns an unused loopback address.
//
// On Linux the port stays reserved until this process exits, so that a concurrent test cannot take it before its server
// starts or while the server restarts. A bound socket that does not listen keeps the kernel from assigning the port, and
// lets a server with SO_REUSEADDR listen on it.
func Address() (string, error) {
	socket, err := newSocket()
	if err != nil {
		return "", fmt.Errorf("reserve a port: %w", err)
	}
	port, err := bind(socket, 0)
	if err != nil || runtime.GOOS != "linux" {
		err = errors.Join(err, syscall.Close(socket))
	}
	if err != nil {
		return "", fmt.Errorf("reserve a port: %w", err)
	}
	return fmt.Sprint("127.0.0.1:", port), nil
}

// Addresses returns n results of [Address].
func Addresses(n int) (all []string, err error) {
	all = make([]string, n)
	for i := range all {
		if all[i], err = Address(); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func newSocket() (int, error) {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err == nil {
		syscall.CloseOnExec(socket)
	}
	return socket, err
}

// bind binds a socket to a loopback port and returns the port. For port 0, the kernel chooses one.
func bind(socket, port int) (int, error) {
	if err := syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		return 0, err
	}
	if err := syscall.Bind(socket, &syscall.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		return 0, err
	}
	bound, err := syscall.Getsockname(socket)
	if err != nil {
		return 0, err
	}
	return bound.(*syscall.SockaddrInet4).Port, nil
}
