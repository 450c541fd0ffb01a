package main

import (
	"encoding/json"
	"os"
	"regexp"
	"sync"
)

var statistics = report{Counts: map[string]int{}, Errors: map[string]int{}, Samples: map[string][]float64{}}

// particulars matches the addresses and names in which errors with the same cause differ.
var particulars = regexp.MustCompile(`\d+(\.\d+){3}:\d+|-\d+(-\w+)?|ID \d+`)

type report struct {
	lock sync.Mutex
	// Counts are totals. Errors and Samples are reported only once.
	Counts  map[string]int       `json:"counts"`
	Errors  map[string]int       `json:"errors"`
	Samples map[string][]float64 `json:"samples"`
}

func (r *report) add(name string, amount int) {
	r.lock.Lock()
	defer r.lock.Unlock()
	r.Counts[name] += amount
}

func (r *report) sample(name string, value float64) {
	r.lock.Lock()
	defer r.lock.Unlock()
	r.Samples[name] = append(r.Samples[name], value)
}

// failed counts an error, and returns whether there is one.
func (r *report) failed(err error) bool {
	if err == nil {
		return false
	}
	cause := particulars.ReplaceAllString(err.Error(), "*")
	r.lock.Lock()
	defer r.lock.Unlock()
	r.Errors[cause]++
	return true
}

func (r *report) print() {
	r.lock.Lock()
	defer r.lock.Unlock()
	check(json.NewEncoder(os.Stdout).Encode(r))
	r.Errors, r.Samples = map[string]int{}, map[string][]float64{}
}
