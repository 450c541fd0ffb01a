package main

import (
	"fmt"
	"hash/fnv"
	"math/rand"
	"net/http"
	"time"
)

// site returns random numbers that are the same for all hosts of a site, and in every run.
func (id identity) site() *rand.Rand {
	hash := fnv.New64()
	hash.Write([]byte(id.Cluster))
	return rand.New(rand.NewSource(int64(hash.Sum64())))
}

// performDryRun accepts every object, or reports the site's workloads, unless another host of the site was first.
//
// Of a hundred sites, one ignores the request, one takes it and never responds, and five respond after 3 to 15 seconds.
func (id identity) performDryRun(hub client, request string) error {
	const path = "/dry-runs/v1alpha1/exchange"
	percentile := id.site().Intn(100)
	if percentile == 0 {
		return nil
	}
	var claim struct {
		Objects   []struct{}
		Workloads bool
	}
	switch err := hub.call("POST", path, document{"id": request}, &claim); {
	case hasStatus(err, http.StatusConflict) || percentile == 1:
		return nil
	case err != nil:
		return err
	case percentile < 7:
		time.Sleep(3*time.Second + randomPart(12*time.Second))
	}
	if claim.Workloads {
		return hub.call("POST", path, document{"id": request, "workloads": document{"objects": id.workloads()}}, nil)
	}
	verdicts := make([]bool, len(claim.Objects))
	for index := range verdicts {
		verdicts[index] = true
	}
	return hub.call("POST", path, document{"id": request, "verdicts": verdicts}, nil)
}

// workloads returns a SiteWorkloads report. Sites differ in their memory, and in the hosts and start times of pods.
func (id identity) workloads() (objects []document) {
	random := id.site()
	node := func(index int) string { return id.Cluster + "-" + string(rune('a'+index)) }
	for index := 0; index < 3; index++ {
		allocatable := document{"cpu": "16", "pods": "110", "memory": fmt.Sprintf("%dMi", 63_000+random.Intn(500))}
		objects = append(objects, document{
			"apiVersion": "v1", "kind": "Node", "metadata": document{"name": node(index)},
			"status": document{"allocatable": allocatable, "conditions": []document{{"type": "Ready", "status": "True"}}},
		})
	}
	for number, name := range []string{"till", "network", "storage", "add-on-a", "add-on-b", "database"} {
		owner := document{"apiVersion": "apps/v1", "kind": "Deployment", "name": name, "uid": name, "controller": true}
		replicas := 1
		if number == 0 {
			replicas = 2
		}
		for replica, index := range random.Perm(3)[:replicas] {
			objects = append(objects, document{
				"apiVersion": "v1", "kind": "Pod", "startSeconds": 1 + random.Intn(8), "hasLocalVolume": name == "database",
				"metadata": document{
					"namespace": "default", "name": fmt.Sprintf("%s-%d", name, replica), "ownerReferences": []document{owner},
					"labels": document{"app": name, "pod-template-hash": fmt.Sprint(random.Int31())},
				},
				"spec":   document{"nodeName": node(index), "containers": []document{{"name": "main"}}},
				"status": document{"phase": "Running", "conditions": []document{{"type": "Ready", "status": "True"}}},
			})
		}
	}
	return objects
}
