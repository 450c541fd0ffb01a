package main

import (
	"net/http"
	"sort"
	"strings"
	"sync"
)

// A key names an object, or without a name a list.
type key struct{ kind, name string }

// An object has those fields of any kind that decide what a host reads next.
type object struct {
	Metadata struct{ ResourceVersion string }
	Items    []object
	Status   struct {
		LatestRevision, CurrentRevision string
		OpenUpdates, LayersWithSecrets  []string
	}
}

type entry struct {
	object
	isCurrent bool
}

// A cache has what a host has read. Only one job reads through it.
type cache struct {
	lock    sync.Mutex
	entries map[key]*entry
	// offered has what the request for the latest session has named.
	offered []key
}

// read sends a request unless the entry is current. A missing object is empty.
func (c *cache) read(hub client, k key, path string) (object, error) {
	// It is marked before the request, so that a change in the meantime is not lost.
	known := c.update(k, func(e *entry) { e.isCurrent = true })
	if known.isCurrent {
		return known.object, nil
	}
	request := hub.request("GET", path, nil)
	if version := known.Metadata.ResourceVersion; version != "" && k.name != "" {
		request.Header.Set("If-None-Match", `"`+version+`"`)
	}
	var fresh object
	switch err := hub.send(request, &fresh); {
	case hasStatus(err, http.StatusNotModified):
		return known.object, nil
	case err == nil, hasStatus(err, http.StatusNotFound) && k.name != "":
		c.update(k, func(e *entry) { e.object = fresh })
		return fresh, nil
	default:
		c.update(k, func(e *entry) { e.isCurrent = false })
		return object{}, err
	}
}

// update returns the entry as it was before.
func (c *cache) update(k key, change func(*entry)) entry {
	c.lock.Lock()
	defer c.lock.Unlock()
	if c.entries == nil {
		c.entries = map[key]*entry{}
	}
	if c.entries[k] == nil {
		c.entries[k] = &entry{}
	}
	before := *c.entries[k]
	change(c.entries[k])
	return before
}

// invalidate returns whether the change of an object affects an entry.
func (c *cache) invalidate(changed key, version string) (isAffected bool) {
	c.lock.Lock()
	defer c.lock.Unlock()
	for _, k := range []key{changed, {kind: changed.kind}} {
		if e := c.entries[k]; e != nil && e.Metadata.ResourceVersion != version {
			e.isCurrent, isAffected = false, true
		}
	}
	return isAffected
}

func (c *cache) invalidateAll() {
	c.lock.Lock()
	defer c.lock.Unlock()
	for _, e := range c.entries {
		e.isCurrent = false
	}
}

// offer returns the query of a request for a session: see CachedVersion.swift.
func (c *cache) offer() string {
	c.lock.Lock()
	defer c.lock.Unlock()
	c.offered = nil
	query := "?"
	for k, e := range c.entries {
		versions := []string{e.Metadata.ResourceVersion}
		if k.name == "" {
			versions = nil
			for _, item := range e.Items {
				versions = append(versions, item.Metadata.ResourceVersion)
			}
			sort.Strings(versions)
		}
		c.offered = append(c.offered, k)
		query += "cached=" + k.kind + "/" + k.name + "/" + strings.Join(versions, ".") + "&"
	}
	return query[:len(query)-1]
}

// resume keeps the offered entries that the hub has not called outdated, and returns whether those are all.
func (c *cache) resume(outdated []int) bool {
	c.invalidateAll()
	if outdated == nil {
		return false
	}
	for _, k := range c.offered {
		c.update(k, func(e *entry) { e.isCurrent = true })
	}
	for _, position := range outdated {
		c.update(c.offered[position], func(e *entry) { e.isCurrent = false })
	}
	return len(outdated) == 0
}
