import ControlLoop
import CorbelAPI

/// Users at a site who bypass the hub and use the site's own API server.
extension SimulatedWorld {
    /// The namespace of workloads that users run on their own.
    static let ownNamespace = "default"

    mutating func perform(_ action: UserAction, at site: Int) {
        guard isUp(site: site) else {
            return schedule(.action(action, cluster: sites[site].cluster), in: .seconds(30))
        }
        switch action {
        case .run(let name, let pods):
            log("a user at \(sites[site].cluster) runs \(pods) pods of \(name)")
            run(name, pods: pods, at: site)
        case .budget(let name, let pods):
            log("a user at \(sites[site].cluster) allows \(pods) pods of \(name) to be unavailable")
            var budget = PodDisruptionBudget(namespace: Self.ownNamespace, name: name)
            budget.spec = ["maxUnavailable": JSONValue(pods), "selector": ["matchLabels": ["app": .string(name)]]]
            budget.json["status"] = present(budget, at: site)?.json["status"]
            sites[site].apiServer.put(budget, now: now)
            acknowledge(budget.key, on: .site(site))
        case .drift(let name, let pods):
            log("a user at \(sites[site].cluster) changes \(name) to \(pods) pods")
            sites[site].apiServer.change(Deployment.self, namespace: name, name: name, now: now) {
                $0.json["spec", "replicas"] = JSONValue(pods)
            }
        case .scale(let pool, let count): scale(pool, to: count, at: site)
        case .cordon(let host): cordon(host, true, at: site)
        case .uncordon(let host): cordon(host, false, at: site)
        case .hold(let host, let length): hold(on: host, for: length, at: site)
        case .restart(let host): requestDisruption(of: host, offFor: nil)
        case .switchOff(let host, let length): requestDisruption(of: host, offFor: length)
        default: break
        }
    }

    private func present<Kind: TypedResource>(_ object: Kind, at site: Int) -> Kind? {
        sites[site].apiServer.get(Kind.self, namespace: object.namespace, name: object.name)
    }

    private mutating func run(_ name: String, pods: Int, at site: Int) {
        var deployment = Deployment(namespace: Self.ownNamespace, name: name)
        deployment.spec = [
            "replicas": JSONValue(pods), "selector": ["matchLabels": ["app": .string(name)]],
            "template": [
                "metadata": ["labels": ["app": .string(name)]],
                "spec": ["containers": [["name": "main", "image": .string(name)]]],
            ],
        ]
        deployment.json["status"] = present(deployment, at: site)?.json["status"]
        sites[site].apiServer.put(deployment, now: now)
        acknowledge(deployment.key, on: .site(site))
    }

    private mutating func hold(on host: String, for length: Duration, at site: Int) {
        let members = sites[site].apiServer.snapshot.list(HostMachine.self)
        guard let machine = members.first(where: { $0.hostName == host }) else { return }
        log("a user at \(sites[site].cluster) holds updates on \(host) for \(length.goNotation)")
        var hold = UpdateHold(json: ["user": "a user", "reason": "stocktaking"])
        hold.since = now
        hold.until = now + length
        sites[site].apiServer.change(HostMachine.self, namespace: machine.namespace, name: machine.name, now: now) {
            $0.updateHold = hold
        }
    }

    private mutating func cordon(_ host: String, _ isCordoned: Bool, at site: Int) {
        guard let node = sites[site].apiServer.get(Node.self, name: host), node.isUnschedulable != isCordoned else {
            return
        }
        log("a user at \(sites[site].cluster) \(isCordoned ? "cordons" : "uncordons") \(host)")
        sites[site].apiServer.change(Node.self, name: host, now: now) { $0.isUnschedulable = isCordoned }
        acknowledge(node.key, on: .site(site))
    }
}
