import HostStateMachine

/// What all distributions have in common about the network of pods.
enum PodNetwork {
    /// Kubernetes' controller manager allocates a range to each node, and can number at most 2^16 of them (kubeadm's
    /// `ValidatePodSubnetNodeMask`).
    ///
    /// - Parameter argument: Returns the value of one of the controller manager's arguments.
    static func prefixes(isIPv6: Bool, argument: (String) -> String?) -> ClosedRange<Int> {
        if argument("allocate-node-cidrs") == "false" { return 0...128 }
        let given = argument(isIPv6 ? "node-cidr-mask-size-ipv6" : "node-cidr-mask-size-ipv4").flatMap { Int($0) }
        let size = min(max(given ?? (isIPv6 ? 64 : 24), 16), 128)
        return size - 16...size
    }

    private static let networks = "/etc/cni/net.d"

    /// Lets containerd remove pods in any order. A plugin such as Cilium's cannot release a pod's address once its own
    /// pod is gone, so containerd gets a network that has nothing to release.
    static var detach: [HostStep] {
        // These containers would put their configuration back.
        let stopAgents = """
            export CONTAINERD_NAMESPACE=k8s.io
            for id in $(ctr tasks list --quiet); do
                ! ctr containers info "$id" | grep -q '"source": "/etc/cni' || ctr tasks kill --signal SIGKILL "$id"
            done
            """
        let loopback = #"{"cniVersion": "0.3.1", "name": "reset", "plugins": [{"type": "loopback"}]}"#
        return [
            HostStep("stop the pod network", .shell(stopAgents, timeout: HostStep.commandTimeout), mayFail: true),
            HostStep(
                "replace the pod network", .writeFile(HostFile(path: "\(networks)/0-reset.conflist", text: loopback)),
                mayFail: true),
        ]
    }

    /// Removes every container that Kubernetes has created, and the network namespaces of their pods.
    static func removeContainers(timeout: Duration) -> HostStep {
        // A shim can hang if kubelet stops while its pod starts. Each shim runs in the bundle of its pod.
        let script = """
            export CONTAINERD_NAMESPACE=k8s.io
            timeout 30 sh -c 'ctr tasks list --quiet | xargs -r ctr tasks delete --force'
            shims=$(find /proc/[0-9]*/cwd -lname '*/io.containerd.runtime.v2.task/k8s.io/*' | cut -d / -f 3)
            if [ -n "$shims" ]; then
                systemctl kill --signal SIGKILL 'cri-containerd-*.scope'
                kill -KILL $shims
                systemctl restart containerd
            fi
            ctr containers list --quiet | xargs -r ctr containers delete
            ip netns list | grep -o '^cni-[^ ]*' | xargs -r -n 1 ip netns delete
            """
        return HostStep("remove all containers", .shell(script, timeout: timeout), mayFail: true)
    }

    /// Removes what would disturb another attempt to join. A host that leaves its cluster also reboots.
    static func reset(_ node: NodeSpecification) -> [HostStep] {
        removePodRoutes(node) + resetNetwork + [discardPlugins]
    }

    /// Has `start-system` return `/opt/cni` to the content of the OS image, before it mounts the overlay.
    private static var discardPlugins: HostStep {
        HostStep(
            "discard the pod network's plugins at the next boot",
            .writeFile(HostFile(path: "/var/lib/corbel/system/discard-cni-plugins", text: "")),
            onlyIf: [.fileExists("/run/corbel/slot-changes/label")], mayFail: true)
    }

    /// A host may get another host's range of pod addresses when it joins again. The former route to that range would
    /// hide its own pods.
    private static func removePodRoutes(_ node: NodeSpecification) -> [HostStep] {
        node.podCIDR.split(separator: ",").map { range in
            let family = range.contains(":") ? "-6" : "-4"
            let flush = ["ip", family, "route", "flush", "root", String(range), "scope", "global"]
            return HostStep(
                "remove the routes to \(range)", .run(flush, timeout: HostStep.commandTimeout), mayFail: true)
        }
    }

    /// The next cluster has its own network, and other addresses for the bridge of its pods.
    private static var resetNetwork: [HostStep] {
        let timeout = HostStep.commandTimeout
        let links = ["cni0", "flannel.1", "kube-ipvs0"].map { link in
            HostStep("delete the link \(link)", .run(["ip", "link", "delete", link], timeout: timeout), mayFail: true)
        }
        // kube-proxy leaves its rules. Unless the next cluster has a kube-proxy that replaces them, they send
        // requests for its services to pods of the former one.
        let rules = ["iptables", "ip6tables"].map { program in
            HostStep(
                "remove kube-proxy's rules from \(program)",
                .shell("\(program)-save | grep -v KUBE- | \(program)-restore", timeout: timeout), mayFail: true)
        }
        let tables = ["ip", "ip6"].map { family in
            HostStep(
                "remove kube-proxy's nftables for \(family)",
                .run(["nft", "delete", "table", family, "kube-proxy"], timeout: timeout), mayFail: true)
        }
        // containerd watches the directory that it found at startup, and would miss changes in a new one.
        return links + rules + tables + [
            HostStep(
                "empty \(networks)",
                .run(["find", networks, "-mindepth", "1", "-delete"], timeout: timeout),
                onlyIf: [.fileExists(networks)])
        ]
    }
}
