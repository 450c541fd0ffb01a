package main

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"sync/atomic"
	"time"
)

// A message is a line of a session: see HubMessage.swift.
type message struct {
	Type, Kind, Name, ResourceVersion, ID        string
	HeartbeatMilliseconds, ReconnectMilliseconds time.Duration
	Outdated                                     []int
	Requests                                     struct{ Logs struct{ ID string } }
}

// A host plays the agent's side of a session.
type host struct {
	identity
	backoff backoff
	// connection is nil while the host has no session.
	connection atomic.Pointer[connection]
	// started is closed once the host has reported its inventory.
	started chan struct{}
	cache   cache

	inventory, instructions, objects job
	// hostVersion and logsID are from the last `host` message.
	hostVersion, logsID string
	// hasUpdate is whether the host, as a leader, has read an open update.
	hasUpdate bool
}

// startHost returns once the host has a session, and plays it until the program ends.
func startHost(id identity, hubs []string) {
	h := &host{identity: id, backoff: backoff{window: time.Second}, started: make(chan struct{})}
	h.inventory.work, h.instructions.work, h.objects.work = h.reportInventory, h.readInstructions, h.readObjects
	go h.run(hubs, must(tls.LoadX509KeyPair(id.file(), id.file())))
	<-h.started
}

func (h *host) run(hubs []string, certificate tls.Certificate) {
	for {
		c, err := connect(h.Source, hubs, certificate)
		if err == nil {
			err = fmt.Errorf("session: %w", h.follow(c))
			c.socket.Close()
		}
		statistics.failed(err)
		time.Sleep(h.backoff.next())
	}
}

// follow opens a session, and returns why it has ended.
func (h *host) follow(c *connection) error {
	timeout := time.AfterFunc(requestTimeout, func() { c.socket.Close() })
	defer timeout.Stop()
	body, err := c.open(c.request("GET", registrationPath+"session"+h.cache.offer(), nil))
	if err != nil {
		return err
	}
	defer body.Close()
	defer h.endSession()
	for lines := json.NewDecoder(body); ; {
		var next message
		if err := lines.Decode(&next); err != nil {
			return err
		}
		timeout.Stop()
		h.receive(c, next)
	}
}

func (h *host) receive(c *connection, m message) {
	switch m.Type {
	case "hello":
		h.beginSession(c, m)
		if !h.cache.resume(m.Outdated) {
			h.schedule(&h.objects, randomPart(rereadPeriod))
		}
	case "resync":
		h.cache.invalidateAll()
		h.schedule(&h.objects, randomPart(rereadPeriod))
	case "changed":
		// The other hosts of a site read their cluster only to find the site.
		if (h.IsLeader || h.Cluster == "") && h.cache.invalidate(key{m.Kind, m.Name}, m.ResourceVersion) {
			h.schedule(&h.objects, randomPart(rereadPeriod))
		}
	case "host":
		h.receiveInstructions(c, m)
	case "dryRun":
		go func() { statistics.failed(h.performDryRun(c.client, m.ID)) }()
	}
}

func (h *host) receiveInstructions(c *connection, m message) {
	if h.hostVersion == "" {
		h.schedule(&h.inventory, 0)
	}
	if m.ResourceVersion != h.hostVersion {
		h.hostVersion = m.ResourceVersion
		h.schedule(&h.instructions, 0)
	}
	if id := m.Requests.Logs.ID; id != "" && id != h.logsID {
		h.logsID = id
		statistics.sample("receipt of "+id, float64(time.Now().UnixMicro())/1e6)
		go func() { statistics.failed(sendLogs(c.client, id)) }()
	}
}

func (h *host) beginSession(c *connection, hello message) {
	interval := hello.HeartbeatMilliseconds * time.Millisecond
	h.backoff.window = hello.ReconnectMilliseconds * time.Millisecond
	h.connection.Store(c)
	time.AfterFunc(randomPart(interval), func() { h.sendHeartbeats(c, interval) })
	if h.hostVersion == "" {
		statistics.sample("heartbeat interval", interval.Seconds())
	}
	statistics.add("sessions", 1)
	statistics.add("sessions at "+c.hub, 1)
	statistics.add("sessions opened", 1)
}

func (h *host) endSession() {
	if c := h.connection.Swap(nil); c != nil {
		statistics.add("sessions", -1)
		statistics.add("sessions at "+c.hub, -1)
	}
}

// sendHeartbeats uses timers, since the stacks of waiting goroutines would take much memory.
func (h *host) sendHeartbeats(c *connection, interval time.Duration) {
	if h.connection.Load() != c {
		return
	}
	time.AfterFunc(interval, func() { h.sendHeartbeats(c, interval) })
	if statistics.failed(c.call("POST", registrationPath+"heartbeat", nil, nil)) {
		c.socket.Close()
		return
	}
	h.backoff.failures.Store(0)
	if randomPart(statusPeriod) < interval {
		statistics.failed(uploadUsage(c.client))
	}
	if h.IsLeader && h.Cluster != "" && randomPart(statusPeriod) < interval {
		statistics.failed(h.reportStatus(c.client))
	}
}
