package main

import (
	"math/rand"
	"strings"
	"time"
)

func (h *host) reportInventory(hub client) error {
	status := document{
		"agentVersion": "0.1.0", "bootID": "00000000-0000-4000-8000-000000000000",
		"agentCapabilities": []string{
			"AgentImages", "PodSecurity", "ReservedNamespace", "ImageDigests", "DisruptionRequests", "NetplanKeys",
			"PoolSettings", "Convergence", "Renumbering", "HostRemovalHooks", "VolumeBackups",
		},
		"os":        document{"slot": "A", "version": "1.0.0", "digest": "sha256:" + strings.Repeat("0", 64)},
		"inventory": document{"processors": 16, "memoryBytes": 64 << 30, "slotBytes": 8 << 30, "imageRoomBytes": 80 << 30},
	}
	path := h.path("edgehosts", h.Name, "status") + "?fieldManager=corbel-agent"
	err := hub.call("PATCH", path, document{"status": status}, nil)
	if err == nil {
		close(h.started)
	}
	return err
}

// statusPeriod is the mean time between two changes of a site's status, and between two uploads of a host's usage.
const statusPeriod = time.Hour

// reportStatus reports that another host leads the site's datastore.
func (h *host) reportStatus(hub client) error {
	leader := h.Cluster + "-" + string(rune('a'+rand.Intn(3)))
	path := h.path("edgeclusters", h.Cluster, "status") + "?fieldManager=corbel-agent"
	return hub.call("PATCH", path, document{"status": document{"datastoreLeader": leader}}, nil)
}

// uploadUsage sends the six periods of the last hour.
func uploadUsage(hub client) error {
	samples := make([]byte, 3*6)
	for index := range samples {
		samples[index] = byte(rand.Intn(101))
	}
	usage := document{"start": time.Now().Add(-time.Hour).UTC().Format(time.RFC3339), "samples": samples}
	return hub.call("POST", registrationPath+"history", document{"usage": usage}, nil)
}

// readInstructions follows a change of the EdgeHost.
func (h *host) readInstructions(hub client) error {
	report := document{"outcome": document{}, "address": h.Address}
	if err := hub.call("POST", registrationPath+"site", report, nil); err != nil {
		return err
	}
	return hub.call("GET", h.path("edgehosts", h.Name), nil, nil)
}

// readObjects brings the cache up to date.
func (h *host) readObjects(hub client) error {
	if h.Cluster == "" {
		path := "/apis/infrastructure.cluster.x-k8s.io/v1beta1/namespaces/" + h.Project + "/hostmachines"
		_, err := h.cache.read(hub, key{kind: "HostMachine"}, path)
		return err
	}
	cluster, err := h.cache.read(hub, key{"EdgeCluster", h.Cluster}, h.path("edgeclusters", h.Cluster))
	if err != nil || !h.IsLeader {
		return err
	}
	for k, path := range h.linkedObjects(cluster) {
		if _, err := h.cache.read(hub, k, path); err != nil {
			return err
		}
	}
	if !h.hasUpdate && len(cluster.Status.OpenUpdates) > 0 {
		h.hasUpdate = true
		statistics.add("sites with an update", 1)
	}
	return nil
}

// linkedObjects returns the paths of what a leader reads: see LinkReadPlan.swift. The site has its current revision.
func (h *host) linkedObjects(cluster object) map[key]string {
	selector := "cluster.x-k8s.io/cluster-name%3D" + h.Cluster + ",corbel.dev/namespace%3D" + h.Project
	requests := "/apis/certificates.k8s.io/v1/certificatesigningrequests?labelSelector=" + selector
	paths := map[key]string{{kind: "CertificateSigningRequest"}: requests}
	for _, layer := range cluster.Status.LayersWithSecrets {
		name := h.Cluster + ".layer." + layer
		paths[key{"Secret", name}] = "/api/v1/namespaces/" + h.Project + "/secrets/" + name
	}
	for _, name := range cluster.Status.OpenUpdates {
		paths[key{"ClusterUpdate", name}] = h.path("clusterupdates", name)
	}
	if next := cluster.Status.LatestRevision; next != cluster.Status.CurrentRevision {
		paths[key{"ClusterUpdate", next}] = h.path("clusterupdates", next)
		paths[key{"ClusterRevision", next}] = h.path("clusterrevisions", next)
	}
	return paths
}

func sendLogs(hub client, id string) error {
	return hub.call("POST", registrationPath+"response", document{"id": id, "text": "nothing has happened\n"}, nil)
}
