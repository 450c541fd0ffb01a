import CorbelAPI
import HostStateMachine

extension Canonical {
    func configuration(_ node: NodeSpecification) -> [HostFile] {
        let own =
            (node.role == .controlPlane ? Self.controlPlaneComponents : Self.workerComponents) + Self.nodeComponents
        return own.map { arguments(of: $0, node) } + [pebbleLayer(starting: own)]
    }

    /// Returns a line for each argument. A name without a value removes k8sd's argument.
    private func arguments(of component: String, _ node: NodeSpecification) -> HostFile {
        var lines: [String: String] = [:]
        for (flag, value) in defaultArguments(of: component, node) { lines["--\(flag)"] = "=\(value)" }
        for (flag, value) in node.config[Self.argumentKey(of: component)]?.objectValue ?? [:] {
            lines[flag] = value.argumentText.map { "=\($0)" } ?? ""
        }
        for (flag, value) in ownedArguments(of: component, node) { lines["--\(flag)"] = "=\(value)" }
        let text = lines.map { "\($0.key)\($0.value)\n" }.sorted().joined()
        return HostFile(path: "\(stateDirectory)/args/\(component)", text: text, mode: 0o600)
    }

    /// Returns the arguments that the layer may replace.
    private func defaultArguments(of component: String, _ node: NodeSpecification) -> [String: String] {
        switch component {
        case "kube-apiserver":
            hardened(.apiServer, hardening.arguments(enforcing: PodSecurityLevel(values: node.values)))
        case "kube-controller-manager":
            hardened(.controllerManager, ["allocate-node-cidrs": "true", "cluster-cidr": node.podCIDR])
        case "kube-scheduler": hardened(.scheduler)
        case "kubelet":
            hardened(
                .kubelet,
                [
                    "container-runtime-endpoint": "unix://\(Self.containerd)", "containerd": Self.containerd,
                    "node-ip": node.nodeIP, "resolv-conf": "/run/systemd/resolve/resolv.conf",
                ].merging(reservations(node)) { $1 })
        default: [:]
        }
    }

    private func reservations(_ node: NodeSpecification) -> [String: String] {
        let given = node.config[Self.argumentKey(of: "kubelet")]?.objectValue ?? [:]
        return Reservations.flags(beside: given.map { String($0.key.drop { $0 == "-" }) })
    }

    private func ownedArguments(of component: String, _ node: NodeSpecification) -> [String: String] {
        guard component == "kubelet" else { return component == "kube-apiserver" ? ownedAPIServerArguments : [:] }
        // k8sd's own labels, which this argument replaces.
        var labels = ["node-role.kubernetes.io/worker=", "k8sd.io/role=\(node.role.rawValue)"]
        if node.role == .controlPlane { labels.append("\(WellKnown.controlPlaneNode)=") }
        var arguments: [String: String] = [:]
        for (flag, own) in ["node-labels": labels + node.labelArguments, "register-with-taints": node.taintArguments] {
            let given = node.config[Self.argumentKey(of: component), "--\(flag)"]?.stringValue ?? ""
            arguments[flag] = ([given] + own).filter { !$0.isEmpty }.joined(separator: ",")
        }
        return arguments
    }

    /// Returns every service that k8sd may start or stop. Its containerd is idle, since kubelet uses the system's.
    private func pebbleLayer(starting components: [String]) -> HostFile {
        var commands = [
            "k8sd": "sh -c 'exec $SNAP/bin/k8sd --state-dir=\(k8sdDirectory)'", "containerd": "sleep infinity",
            "etcd": "sleep infinity",
        ]
        for component in Self.components { commands[component] = "\(ImageRecipe.root)\(Self.launcher) \(component)" }
        var layer: JSONValue = [:]
        for (service, command) in commands {
            let startup = service == "k8sd" || components.contains(service) ? "enabled" : "disabled"
            // dqlite needs the time to hand over its role.
            layer["services", service] = [
                "override": "replace", "command": .string(command), "startup": .string(startup), "kill-delay": "30s",
            ]
        }
        return HostFile(path: pebbleDirectory + "/layers/001-corbel.yaml", text: layer.prettyText + "\n", mode: 0o600)
    }

    func joinConfiguration(_ node: NodeSpecification) -> JSONValue {
        var config: JSONValue = ["containerd-base-dir": .string(dataDirectory)]
        for key in ["disable-system-tuning", "extra-node-config-files"] { config[key] = node.config[key] }
        if node.role == .controlPlane { config["extra-sans"] = JSONValue(certificateNames(node)) }
        return config
    }

    func certificateNames(_ node: NodeSpecification) -> [String] {
        (node.config["extra-sans"]?.stringList ?? []) + node.endpointHosts
    }

    /// Of the built-in features, only DNS is on by default. Corbel deletes Nodes, resets hosts and orders upgrades.
    func bootstrapConfiguration(_ node: NodeSpecification) -> JSONValue {
        var features: JSONValue = ["dns": ["enabled": true]]
        features["dns", "service-ip"] = Self.dnsAddress(in: node.serviceCIDR).map(JSONValue.string)
        for feature in ["gateway", "ingress", "load-balancer", "local-storage", "metrics-server", "network"] {
            features[feature, "enabled"] = false
        }
        features["annotations"] = [
            "k8sd/v1alpha/lifecycle/disable-separate-feature-upgrades": "true",
            "k8sd/v1alpha/lifecycle/skip-cleanup-kubernetes-node-on-remove": "true",
            "k8sd/v1alpha/lifecycle/skip-stop-services-on-remove": "true",
            "k8sd/v1alpha1/csrsigning/auto-approve": "true",
        ]
        var config = joinConfiguration(node).overlaid(
            with: determined(podCIDR: node.podCIDR, serviceCIDR: node.serviceCIDR))
        config["cluster-config"] = features.overlaid(with: node.config["cluster-config"] ?? [:])
        return config
    }

    /// Returns the tenth address. With a random one, a restored cluster's kubelets would not know that of the snapshot.
    private static func dnsAddress(in ranges: String) -> String? {
        guard var bytes = IPAddress(String(ranges.prefix { $0 != "/" }))?.bytes else { return nil }
        bytes[bytes.count - 1] |= 10
        return IPAddress(bytes: bytes)?.description
    }
}
