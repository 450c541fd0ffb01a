package main

import (
	"context"
	"crypto/tls"
	"errors"
	"math/rand"
	"net"
	"net/http"
	"sync/atomic"
	"syscall"
	"time"
)

const connectTimeout = 5 * time.Second

// A connection is a client that fails once its socket is closed, so that only a host's backoff opens another.
type connection struct {
	client
	socket net.Conn
}

func connect(source string, hubs []string, certificate tls.Certificate) (*connection, error) {
	limited, cancel := context.WithTimeout(context.Background(), connectTimeout)
	defer cancel()
	socket, err := dial(limited, source, hubs)
	if err != nil {
		return nil, err
	}
	secured := tls.Client(meteredSocket{socket}, tlsConfiguration(certificate))
	if err := secured.HandshakeContext(limited); err != nil {
		socket.Close()
		return nil, err
	}
	var isUsed atomic.Bool
	dialOnce := func(context.Context, string, string) (net.Conn, error) {
		if isUsed.Swap(true) {
			return nil, net.ErrClosed
		}
		return secured, nil
	}
	transport := &http.Transport{DialTLSContext: dialOnce, ForceAttemptHTTP2: true, DisableCompression: true}
	return &connection{client{socket.RemoteAddr().String(), transport}, socket}, nil
}

// dial picks one of the hubs that listen at random, as a load balancer does.
func dial(limited context.Context, source string, hubs []string) (socket net.Conn, err error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}, KeepAlive: -1}
	for _, index := range rand.Perm(len(hubs)) {
		socket, err = dialer.DialContext(limited, "tcp", hubs[index])
		if !errors.Is(err, syscall.ECONNREFUSED) {
			break
		}
	}
	return socket, err
}

// A meteredSocket counts the TCP payload in both directions.
type meteredSocket struct{ net.Conn }

func (s meteredSocket) Read(buffer []byte) (int, error) {
	count, err := s.Conn.Read(buffer)
	statistics.add("bytes", count)
	return count, err
}

func (s meteredSocket) Write(buffer []byte) (int, error) {
	count, err := s.Conn.Write(buffer)
	statistics.add("bytes", count)
	return count, err
}

// A backoff has the pauses of ReconnectBackoff.swift.
type backoff struct {
	window   time.Duration
	failures atomic.Int32
}

func (b *backoff) next() time.Duration {
	const limit = 20 * time.Second
	longest := b.window
	for doublings := b.failures.Add(1) - 1; doublings > 0 && longest < limit; doublings-- {
		if longest *= 2; longest > limit {
			longest = limit
		}
	}
	return randomPart(longest)
}
