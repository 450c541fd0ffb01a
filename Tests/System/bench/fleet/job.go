package main

import (
	"sync"
	"sync/atomic"
	"time"
)

// rereadPeriod is the time within which the agent's loops look at their objects again.
const rereadPeriod = 5 * time.Second

// A job is work of a host that runs once for any number of reasons, and is repeated until it succeeds.
type job struct {
	work        func(client) error
	isScheduled atomic.Bool
	running     sync.Mutex
}

func (h *host) schedule(j *job, delay time.Duration) {
	if j.isScheduled.Swap(true) {
		return
	}
	statistics.add("jobs", 1)
	time.AfterFunc(delay, func() {
		defer statistics.add("jobs", -1)
		j.running.Lock()
		defer j.running.Unlock()
		j.isScheduled.Store(false)
		if c := h.connection.Load(); c == nil || statistics.failed(j.work(c.client)) {
			h.schedule(j, rereadPeriod)
		}
	})
}
