package main

import (
	"math/rand"
	"strconv"
	"time"
)

// readAsUser gets twenty EdgeHosts a second until the program ends. No request waits for the one before it, or a hub
// that stalls would cause only one slow sample.
func readAsUser(hub client, hosts []identity) {
	for number, ticks := 0, time.Tick(50*time.Millisecond); ; number++ {
		statistics.add("reads", 1)
		go timeRead(hub, hosts[rand.Intn(len(hosts))], number)
		<-ticks
	}
}

// timeRead records the seconds until a read succeeds, including its retries.
func timeRead(hub client, id identity, number int) {
	start := time.Now()
	for statistics.failed(hub.call("GET", id.path("edgehosts", id.Name), nil, nil)) {
		statistics.add("failed reads", 1)
		time.Sleep(time.Second)
	}
	statistics.sample("read "+strconv.Itoa(number), time.Since(start).Seconds())
}
