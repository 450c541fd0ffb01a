import CorbelAPI
import Distributions
import HostStateMachine
import Testing

@Suite("kubeadm")
struct KubeadmTests {
    private static func node(
        _ role: HostPool.Role = .controlPlane, _ change: (inout NodeSpecification) -> Void = { _ in }
    )
        -> NodeSpecification
    {
        var node = NodeSpecification(
            clusterName: "store-7", nodeName: "edge-1", address: "10.0.0.11", role: role, kubernetesVersion: "1.33.6",
            endpointHost: "10.0.0.10", podCIDR: "100.64.0.0/18", serviceCIDR: "100.64.64.0/18",
            labels: ["zone": "b", "app": "a"])
        change(&node)
        return node
    }

    private func documents(_ node: NodeSpecification) throws -> [String: JSONValue] {
        let file = try Kubeadm().configuration(node)
        #expect(file.path == "/etc/kubernetes/corbel/kubeadm.json" && file.mode == 0o600)
        let documents = try split(file.text).map { try JSONValue(parsing: $0) }
        return Dictionary(documents.map { ($0["kind"]?.stringValue ?? "", $0) }, uniquingKeysWith: { $1 })
    }

    /// The API server's arguments end with those that are no defaults.
    private func lastArguments(_ count: Int, of node: NodeSpecification) throws -> JSONValue {
        let arguments = try documents(node)["ClusterConfiguration"]?["apiServer", "extraArgs"]?.arrayValue ?? []
        return .array(Array(arguments.suffix(count)))
    }

    private func split(_ text: String) -> [String] {
        text.split(separator: "---", omittingEmptySubsequences: true).map(String.init)
    }

    /// Leaves out the scratch directory and the records of parts, which `KubeadmStepsTests` covers.
    private func commands(_ steps: [HostStep]) -> [String] {
        lines(steps).filter { !$0.contains(/scratch|dryrun|(address|etcd|certificates|kube-proxy|coredns)-applied/) }
    }

    private func lines(_ steps: [HostStep]) -> [String] {
        steps.map { step in
            switch step.operation {
            case .run(let words, _): words.joined(separator: " ")
            case .writeFile(let file): "write \(file.path)"
            case .writeKey: "create a key"
            case .restartService(let name): "restart \(name)"
            case .stopService(let name): "stop \(name)"
            case .waitFor(let condition, _): "wait \(condition)"
            case .remove(let path): "remove \(path)"
            case .concatenate(let paths, _): "copy \(paths.joined(separator: " "))"
            case .copyFirstCertificate(_, let path): "copy the first certificate to \(path)"
            case .shell(let text, _): text
            default: "\(step.operation)"
            }
        }
    }

    /// Returns the steps that configure a node which keeps its address.
    private func configure(_ node: NodeSpecification, restartsNode: Bool = false) throws -> [HostStep] {
        try Kubeadm().configure(node, restartsNode: restartsNode).filter { step in
            !step.onlyIf.contains { $0.summary.contains("address-applied") }
        }
    }

    /// Returns the steps that run if etcd's settings have changed, or if they have not.
    private func configure(_ node: NodeSpecification, changesEtcd: Bool) throws -> [HostStep] {
        try configure(node).filter { step in
            !(changesEtcd ? step.onlyIf : step.unless).contains { $0.summary.contains("etcd-applied") }
        }
    }

    private let config = "--config /etc/kubernetes/corbel/kubeadm.json"
    private let file = "write /etc/kubernetes/corbel/kubeadm.json"
    private let policy = "write /etc/kubernetes/pki/corbel-audit-policy.json"
    private let baseline = "write /etc/kubernetes/pki/corbel-baseline.json"
    private let restricted = "write /etc/kubernetes/pki/corbel-restricted.json"
    private let patch = "write /etc/kubernetes/corbel/patches/etcd-corbel+strategic.json"
    private let dnsPatch = "write /etc/kubernetes/corbel/patches/corednsdeployment-corbel+strategic.json"
    private let patches = " --patches=/etc/kubernetes/corbel/patches"
    private let applied = "write /etc/kubernetes/corbel/kubeadm-applied.json"
    private let portSharing: JSONValue = ["name": "permit-port-sharing", "value": "true"]
    private let signer = "copy the first certificate to /etc/kubernetes/pki/corbel-signer.crt"
    private let chain = "copy /etc/kubernetes/pki/apiserver.crt /etc/kubernetes/pki/corbel-cross.crt"
    private let ready = [#"wait datastoreMemberVotes("edge-1")"#, #"wait nodeRegistered("edge-1")"#]

    @Test("A restore accepts etcd's data, and leaves the add-ons as the snapshot has them")
    func restoresOverData() throws {
        let lines = commands(try Kubeadm().restore(Self.node())).filter { $0.hasPrefix("kubeadm") }
        #expect(
            lines == [
                "kubeadm init phase preflight --ignore-preflight-errors=DirAvailable--var-lib-etcd \(config)",
                "kubeadm init phase certs ca \(config)",
                "kubeadm init --skip-phases=preflight,addon --skip-token-print \(config)",
            ])
    }

    @Test(
        "The API server closes its watches when it stops, unless it is too old or the layer has its own time",
        arguments: [("1.33.6", nil, ["2s"]), ("1.27.0", nil, ["2s"]), ("1.26.9", nil, []), ("1.33.6", "9s", ["9s"])]
            as [(String, String?, [String])])
    func closesWatches(version: String, given: String?, expected: [String]) throws {
        var node = Self.node { $0.kubernetesVersion = version }
        if let given {
            let argument: JSONValue = ["name": "shutdown-watch-termination-grace-period", "value": .string(given)]
            node.values["cluster", "config", "clusterConfiguration", "apiServer", "extraArgs"] = [argument]
        }
        let found = try Kubeadm().configuration(node).text.matches(of: /shutdown-watch\D+(\d+s)/)
        #expect(found.map { String($0.output.1) } == expected)
    }

    @Test(
        "A new agent does not run kubeadm on a host that Corbel 0.1 has configured",
        arguments: [HostPool.Role.controlPlane, .worker])
    func acceptsEarlierConfiguration(role: HostPool.Role) throws {
        let earlier = try Kubeadm().configuration(Self.node(role)).text.replacing(
            /\{\s*"name": "(shutdown-watch|hostname-override)[^}]*\},\s*/, with: "")
        let record = HostFile(path: "/etc/kubernetes/corbel/kubeadm-applied.json", text: earlier, mode: 0o600)
        let due = try configure(Self.node(role)).filter { !$0.unless.contains(.fileIs(record)) }
        #expect(!earlier.contains("shutdown-watch"))
        #expect(commands(due).filter { $0.hasPrefix("kubeadm upgrade") || $0.hasPrefix("remove") } == [])
    }

    @Test("The API server trusts the hosts' own CA and keeps its configured arguments")
    func trustsHostCA() throws {
        let node = Self.node {
            $0.hostCA = "PEM"
            $0.values = [
                "cluster": [
                    "config": ["clusterConfiguration": ["apiServer": ["extraArgs": [["name": "v", "value": "2"]]]]]
                ]
            ]
        }
        let pki = "/etc/kubernetes/pki"
        #expect(
            try lastArguments(3, of: node) == [
                ["name": "v", "value": "2"], portSharing,
                ["name": "client-ca-file", "value": "\(pki)/corbel-clients.crt"],
            ])
        let steps = try Kubeadm().initialize(node)
        let names = steps.map(\.name)
        let join = HostStep.Operation.concatenate(
            ["\(pki)/ca.crt", "\(pki)/corbel-hosts.crt"], into: "\(pki)/corbel-clients.crt")
        let joined = try #require(steps.lastIndex { $0.operation == join })
        let created = try #require(names.firstIndex(of: "create the cluster's CA"))
        let initialized = try #require(names.firstIndex(of: "initialize the cluster"))
        #expect(created < joined && joined < initialized, "the API server does not start without the file")
        #expect(try Kubeadm().join(node).contains { $0.operation == join })
        let worker = Self.node(.worker) { $0.hostCA = "PEM" }
        #expect(try !Kubeadm().join(worker).contains { $0.operation == join })
    }

    @Test("The configuration combines the layer's values with the cluster's, which take precedence")
    func mergesLayerValues() throws {
        let node = Self.node {
            $0.values = [
                "cluster": [
                    "config": [
                        "clusterConfiguration": [
                            "apiServer": ["certSANs": ["api.example"], "extraArgs": [["name": "v", "value": "2"]]]
                        ],
                        "kubeletConfiguration": ["maxPods": 200],
                        "initConfiguration": [
                            "nodeRegistration": [
                                "kubeletExtraArgs": [["name": "node-ip", "value": "x"], ["name": "v", "value": "1"]]
                            ]
                        ],
                    ]
                ]
            ]
        }
        let documents = try documents(node)
        let cluster = try #require(documents["ClusterConfiguration"])
        #expect(cluster["apiVersion"] == "kubeadm.k8s.io/v1beta4" && cluster["kubernetesVersion"] == "v1.33.6")
        #expect(cluster["controlPlaneEndpoint"] == "127.0.0.1:6444")
        #expect(
            cluster["apiServer", "certSANs"] == ["10.0.0.10", "10.0.0.11", "127.0.0.1", "api.example", "localhost"])
        #expect(try lastArguments(2, of: node) == [["name": "v", "value": "2"], portSharing])
        #expect(documents["KubeletConfiguration"]?["maxPods"] == 200)
        #expect(
            documents["InitConfiguration"]?["nodeRegistration", "kubeletExtraArgs"] == [
                ["name": "v", "value": "1"], ["name": "hostname-override", "value": "edge-1"],
                ["name": "node-ip", "value": "10.0.0.11"],
                ["name": "register-with-taints", "value": "node.cluster.x-k8s.io/uninitialized:NoSchedule"],
                ["name": "node-labels", "value": "app=a,zone=b"],
            ])
        #expect(
            documents["JoinConfiguration"]?["discovery", "file", "kubeConfigPath"] == "/run/corbel/discovery.kubeconfig"
        )
        #expect(documents["JoinConfiguration"]?["controlPlane", "localAPIEndpoint", "advertiseAddress"] == "10.0.0.11")
    }

    @Test(
        "kubelet ends pods before a shutdown, unless the layer decides otherwise",
        arguments: [
            ([:], ["30s", "10s"]), (["shutdownGracePeriodCriticalPods": "5s"], ["30s", "5s"]),
            (["shutdownGracePeriod": "5s"], ["5s", nil]), (["shutdownGracePeriodByPodPriority": []], [nil, nil]),
            (["featureGates": ["GracefulNodeShutdown": false]], [nil, nil]),
        ] as [(JSONValue, [String?])])
    func gracefulShutdown(_ given: JSONValue, _ expected: [String?]) throws {
        let node = Self.node { $0.values = ["cluster": ["config": ["kubeletConfiguration": given]]] }
        let kubelet = try #require(try documents(node)["KubeletConfiguration"])
        let periods = ["shutdownGracePeriod", "shutdownGracePeriodCriticalPods"].map { kubelet[$0]?.stringValue }
        #expect(periods == expected)
    }

    @Test("kubelet uses the balancer while its etcd member restarts, and ends with its host's own API server")
    func pointsKubeletAtBalancerDuringUpgrade() throws {
        func servers(_ steps: [HostStep]) -> [String] {
            steps.compactMap { step in
                if case .set("server", let url, _) = step.operation { return url }
                return step.name == "run kubeadm upgrade" ? "upgrade" : nil
            }
        }
        let all = ["https://127.0.0.1:6444", "upgrade", "https://[fd00::11]:6443"]
        let node = Self.node { $0.address = "fd00::11" }
        #expect(servers(try Kubeadm().upgrade(node, from: "1.32.9", isFirst: true)) == all)
        #expect(servers(try configure(node, changesEtcd: false)) == Array(all.dropFirst()))
        #expect(servers(try configure(node, changesEtcd: true)) == all)
        #expect(servers(try Kubeadm().upgrade(Self.node(.worker), from: "1.32.9", isFirst: false)) == ["upgrade"])
    }

    @Test("kube-proxy's configuration is left to kubeadm unless the layer has one")
    func rendersKubeProxyOnlyIfConfigured() throws {
        #expect(try documents(Self.node())["KubeProxyConfiguration"] == nil)
        let node = Self.node { $0.values = ["cluster": ["config": ["kubeProxyConfiguration": ["mode": "nftables"]]]] }
        #expect(
            try documents(node)["KubeProxyConfiguration"] == [
                "apiVersion": "kubeproxy.config.k8s.io/v1alpha1", "kind": "KubeProxyConfiguration", "mode": "nftables",
            ])
    }

    @Test("A worker has no control plane, and its kubeconfigs point to the host's balancer for any endpoint")
    func configuresWorker() throws {
        let documents = try documents(
            Self.node(.worker) {
                $0.endpointHost = "fd00::1"
                $0.balancerPort = 7443
            })
        #expect(documents["JoinConfiguration"]?["controlPlane"] == nil)
        #expect(documents["ClusterConfiguration"]?["controlPlaneEndpoint"] == "127.0.0.1:7443")
        #expect(documents["ClusterConfiguration"]?["apiServer", "certSANs"]?.stringList?.contains("fd00::1") == true)
    }

    @Test("A node without taints in its specification gets the distribution's, and an empty list means none")
    func appliesTaints() throws {
        let taint: JSONValue = ["key": "dedicated", "effect": "NoSchedule"]
        for (taints, expected) in [(nil, nil), ([], []), ([taint], [taint])] as [([JSONValue]?, JSONValue?)] {
            let documents = try documents(Self.node { $0.taints = taints })
            #expect(documents["InitConfiguration"]?["nodeRegistration", "taints"] == expected)
            #expect(documents["JoinConfiguration"]?["nodeRegistration", "taints"] == expected)
        }
    }

    @Test("The kubelet registers its node with the usual taints, and with one that only the site removes")
    func registersWithUninitializedTaint() throws {
        let taints: [JSONValue] = [
            ["key": "tier", "value": "till", "effect": "NoExecute"], ["key": "quiet", "effect": "NoSchedule"],
        ]
        func registered(_ role: HostPool.Role, _ config: JSONValue = [:]) throws -> String? {
            let node = Self.node(role) {
                $0.taints = taints
                $0.values = ["cluster": ["config": config]]
            }
            let arguments = try documents(node)["JoinConfiguration"]?["nodeRegistration", "kubeletExtraArgs"]
            return arguments?.arrayValue?.first { $0["name"] == "register-with-taints" }?["value"]?.stringValue
        }
        let own = "node.cluster.x-k8s.io/uninitialized:NoSchedule"
        #expect(try registered(.worker) == "tier=till:NoExecute,quiet:NoSchedule,\(own)")
        #expect(try registered(.controlPlane) == own, "kubeadm sets the others")
        let layer: JSONValue = ["registerWithTaints": [["key": "layer", "effect": "NoSchedule"]]]
        #expect(try registered(.controlPlane, ["kubeletConfiguration": layer]) == "layer:NoSchedule,\(own)")
        let argument: JSONValue = [["name": "register-with-taints", "value": "a:NoSchedule"]]
        let join: JSONValue = ["nodeRegistration": ["kubeletExtraArgs": argument]]
        #expect(try registered(.worker, ["joinConfiguration": join]) == "a:NoSchedule,\(own)")
    }

    @Test("The first host initializes the cluster without the phases that the layer skips")
    func initializesCluster() throws {
        let skips: JSONValue = ["initConfiguration": ["skipPhases": ["addon/kube-proxy"]]]
        for (values, phases) in [([:], "preflight"), (skips, "preflight,addon/kube-proxy")] as [(JSONValue, String)] {
            let steps = try Kubeadm().initialize(Self.node { $0.values = ["cluster": ["config": values]] })
            let expected = [
                file, "create a key", signer, policy, baseline, restricted, patch, dnsPatch,
                "kubeadm init phase preflight \(config)",
                "write /etc/kubernetes/corbel/init-started", "kubeadm init phase certs ca \(config)", signer,
                "kubeadm init --skip-phases=\(phases) --skip-token-print \(config)", "sync", applied, chain,
            ]
            #expect(commands(steps) == expected + ready)
        }
        #expect(throws: StatusError.self) { try Kubeadm().initialize(Self.node(.worker)) }
    }

    @Test("Other hosts join, and only a control-plane host waits until its etcd member votes")
    func joinsCluster() throws {
        let adjustment = ["cpu", "memory"].map { "remove /var/lib/kubelet/\($0)_manager_state" } + ["restart kubelet"]
        let start = [file, "wait apiServerReady", "kubeadm join \(config)"] + adjustment + ["sync", applied]
        let controlPlane: [String] =
            [file, signer, policy, baseline, restricted, patch, dnsPatch] + start.dropFirst() + [chain]
        #expect(commands(try Kubeadm().join(Self.node())) == controlPlane + ready)
        #expect(
            commands(try Kubeadm().join(Self.node(.worker))) == start + ready.dropFirst())
    }

    @Test(
        "The first control-plane host upgrades the cluster, and the other hosts upgrade themselves",
        arguments: [
            (
                HostPool.Role.controlPlane, true,
                ["kubeadm init phase upload-config all", "kubeadm upgrade apply --yes v1.33.6"]
            ),
            (.controlPlane, false, ["kubeadm init phase upload-config all", "kubeadm upgrade node"]),
            (.worker, true, ["kubeadm upgrade node"]),
        ])
    func firstHostAppliesUpgrade(_ role: HostPool.Role, _ isFirst: Bool, _ expected: [String]) throws {
        let steps = try Kubeadm().upgrade(Self.node(role), from: "1.32.9", isFirst: isFirst)
        let kubeadm = commands(steps).filter { $0.hasPrefix("kubeadm") }
        let components = [
            "etcd local", "control-plane apiserver", "control-plane controller-manager", "control-plane scheduler",
        ]
        let rendered =
            role == .controlPlane ? (components + ["kubelet-start"]).map { "kubeadm init phase \($0)" } : []
        #expect(
            kubeadm.map { $0.replacing(" \(config)", with: "").replacing(patches, with: "") } == rendered + expected)
        #expect(kubeadm.last?.hasSuffix(patches) == (role == .controlPlane))
        #expect(commands(steps).contains("restart kubelet"))
        #expect(
            commands(steps).drop { $0 != "sync" }.dropFirst().first == applied,
            "the configuration is on the disk before it is recorded as applied")
        // Other hosts' API servers may be ready first, but kubeadm applies nothing while this node is not Ready.
        let applies = role == .controlPlane && isFirst
        let waits = commands(steps).prefix { !$0.hasPrefix("kubeadm upgrade") }.filter { $0.hasPrefix("wait") }
        let local = role == .controlPlane ? ["datastoreMemberVotes", "mirrorPodsCurrent", "localAPIServerReady"] : []
        #expect(
            waits.map { String($0.dropFirst("wait ".count).prefix { $0 != "(" }) } == local
                + (applies ? ["nodeReady"] : []) + ["apiServerReady"])
        let afterwards = commands(steps).drop { !$0.hasPrefix("kubeadm upgrade") }
        #expect(afterwards.contains("wait localAPIServerReady") == (role == .controlPlane))
        let back = try Kubeadm().upgrade(Self.node(role), from: "1.33.7", isFirst: isFirst)
        #expect(back == steps, "a downgrade to an earlier patch takes the same steps")
    }

    @Test(
        "The flag that kubelet dropped in 1.35 is removed before any step that waits for the cluster",
        arguments: [("1.34.2", false), ("1.35.0", true)])
    func removedFlag(_ version: String, _ isRemoved: Bool) throws {
        let steps = try Kubeadm().upgrade(
            Self.node { $0.kubernetesVersion = version }, from: "1.34.1", isFirst: true)
        let early = commands(steps).prefix { $0 != "wait apiServerReady" }
        #expect(early.count < steps.count && early.contains { $0.hasPrefix("sed -i") } == isRemoved)
    }

    @Test("CoreDNS is patched if kubeadm can do that", arguments: [("1.30.3", false), ("1.31.4", true)])
    func patchesCoreDNS(version: String, isPatched: Bool) throws {
        let steps = try Kubeadm().initialize(Self.node { $0.kubernetesVersion = version })
        #expect(commands(steps).contains(dnsPatch) == isPatched)
    }

    @Test("The patch of etcd joins the layer's own patches")
    func sharesPatchDirectory() throws {
        let config: JSONValue = ["joinConfiguration": ["patches": ["directory": "/opt/patches"]]]
        let node = Self.node { $0.values = ["cluster": ["config": config]] }
        #expect(try documents(node)["JoinConfiguration"]?["patches", "directory"] == "/opt/patches")
        #expect(commands(try Kubeadm().join(node)).contains("write /opt/patches/etcd-corbel+strategic.json"))
    }

    @Test(
        "kubelet reserves CPU and memory, unless the layer decides otherwise",
        arguments: [
            ([:], ["cpu": "100m", "memory": "256Mi"]),
            (["systemReserved": ["memory": "1Gi"]], ["cpu": "100m", "memory": "1Gi"]), (["reservedMemory": []], [:]),
        ] as [(JSONValue, JSONValue)])
    func reservesResources(_ given: JSONValue, _ expected: JSONValue) throws {
        let node = Self.node { $0.values = ["cluster": ["config": ["kubeletConfiguration": given]]] }
        let reserved = try documents(node)["KubeletConfiguration"]?["systemReserved"] ?? [:]
        #expect(reserved == expected)
    }

    @Test("etcd's quota must be a usable number of bytes", arguments: [("4Gi", 1), ("4096", 1), ("4294967296", 0)])
    func checksQuota(quota: String, problems: Int) {
        let etcd: JSONValue = ["local": ["extraArgs": [["name": "quota-backend-bytes", "value": .string(quota)]]]]
        let values: JSONValue = ["cluster": ["config": ["clusterConfiguration": ["etcd": etcd]]]]
        #expect(Kubeadm().problems(kubernetesVersion: "1.33.6", values: values).count == problems)
    }

    @Test("Changed etcd arguments restart the member once the quorum allows it")
    func configuresEtcd() throws {
        for changesEtcd in [false, true] {
            let commands = commands(try configure(Self.node(), changesEtcd: changesEtcd))
            #expect(commands.contains { $0.contains("the disk is too full") } == changesEtcd)
            #expect(commands.contains(#"wait datastoreKeepsQuorum("edge-1")"#) == changesEtcd)
            #expect(commands.contains { $0.contains("--etcd-upgrade=false") } != changesEtcd)
        }
    }

    @Test(
        "Upgrades and restores ignore the preflight errors that the layer names",
        arguments: [(["Swap", "SystemVerification"], "SystemVerification"), (["All"], "all")], ["init", "join"])
    func ignoresPreflightErrors(errors: (given: [String], last: String), document: String) throws {
        let node = Self.node {
            $0.values[path: ["cluster", "config", "\(document)Configuration"]] = [
                "nodeRegistration": ["ignorePreflightErrors": JSONValue(errors.given)]
            ]
        }
        let kubeadm = Kubeadm()
        let upgrade = try kubeadm.upgrade(node, from: node.kubernetesVersion, isFirst: true)
        for steps in [upgrade, try kubeadm.configure(node)] {
            let command = try #require(commands(steps).first { $0.hasPrefix("kubeadm upgrade") })
            #expect(command.hasSuffix("--ignore-preflight-errors=SystemVerification"), "the cluster is still checked")
        }
        let restore = try #require(commands(try kubeadm.restore(node)).first { $0.contains("--ignore-preflight") })
        #expect(restore.contains("--ignore-preflight-errors=\(errors.last)"))
        #expect(restore.contains("DirAvailable") == (errors.last != "all"))
    }

    @Test("A node gets another address without an API server, and tells etcd before anything waits for one")
    func changesAddress() throws {
        let node = Self.node { $0.address = "fd00::21" }
        let record = HostFile(
            path: "/etc/kubernetes/corbel/address-applied.json", text: "[\"fd00::21\"]\n", mode: 0o600)
        let before = lines(try Kubeadm().prepareAddress(node))
        #expect(!before.contains { $0.hasPrefix("wait") })
        #expect(before.contains { $0.contains("127.0.0.1:2379") && $0.contains("--peer-urls='https://[fd00::21]") })
        let steps = try Kubeadm().configure(node)
        let update = try #require(lines(steps).firstIndex { $0.contains("--peer-urls='https://[fd00::21]:2380'") })
        #expect(!lines(steps).prefix(update).contains { $0.hasPrefix("wait") })
        #expect(steps[update].unless == [.fileIs(record)] && steps[update].onlyIf.contains(.fileExists(record.path)))
    }

    @Test("A changed configuration restarts kubelet unless the caller does so", arguments: [true, false])
    func restartsNode(_ restarts: Bool) throws {
        for role in [HostPool.Role.controlPlane, .worker] {
            let steps = try configure(Self.node(role), restartsNode: restarts)
            let restart = steps.first { $0.name == "restart kubelet" }
            #expect((restart != nil) == restarts)
            #expect(restart?.unless.isEmpty != true, "kubelet keeps running if nothing has changed")
        }
    }

    @Test("An upgrade neither skips a minor version nor returns to an earlier one", arguments: ["1.31.2", "1.34.0"])
    func skippedMinor(_ current: String) {
        let error = #expect(throws: StatusError.self) {
            try Kubeadm().upgrade(Self.node(), from: current, isFirst: true)
        }
        #expect(error?.causes.map(\.field) == ["kubernetesVersion"])
    }

    @Test("Undoing an upgrade reports what cannot be undone")
    func reportsIrreversibleChanges() throws {
        let minor = try Kubeadm().undoUpgrade(Self.node(), from: "1.34.1")
        let phases = commands(minor.steps).filter { $0.hasPrefix("kubeadm") }
        #expect(phases == ["etcd local", "control-plane all"].map { "kubeadm init phase \($0) \(config)" })
        let required = commands(minor.steps.filter { !$0.mayFail })
        #expect(!required.contains { $0.hasPrefix("wait") }, "the cluster may need the configuration first")
        #expect(minor.cannotBeUndone.count == 2)
        #expect(try Kubeadm().undoUpgrade(Self.node(), from: "1.33.7").cannotBeUndone == [])
        #expect(try Kubeadm().undoUpgrade(Self.node(.worker), from: "1.34.1").cannotBeUndone == [])
    }

    @Test("Certificates are renewed without an API server, and etcd keeps running")
    func renewsCertificatesOffline() throws {
        let steps = try Kubeadm().renewCertificates(Self.node())
        #expect(commands(steps).contains("kubeadm certs renew all \(config)"))
        #expect(!steps.contains { if case .waitFor = $0.operation { true } else { false } })
        #expect(!steps.contains { $0.name.contains("etcd") && $0.name != patch })
        #expect(commands(steps).count { $0.contains("ctr tasks kill") && !$0.contains("crictl") } == 3)
        // If kubelet's certificate stayed, it would still expire first, and the renewal would be repeated forever.
        let own = steps.filter { $0.name.contains("kubelet") }
        #expect(own.count == 5 && own.allSatisfy { $0.unless.isEmpty && $0.onlyIf.isEmpty })
        // kubelet prefers its stored certificate to the one in its kubeconfig.
        #expect(commands(own).contains("remove /var/lib/kubelet/pki/kubelet-client-current.pem"))
        let rendered = try Kubeadm().configuration(Self.node()).text
        #expect(rendered.contains("\"rotateCertificates\": true"))
        let worker = commands(try Kubeadm().renewCertificates(Self.node(.worker)))
        #expect(worker.contains("restart kubelet") && !worker.contains { $0.contains("certs renew") })
    }

    @Test("A reset keeps the host's identity")
    func resetKeepsIdentity() throws {
        let reset = commands(Kubeadm().reset(Self.node()))
        #expect(reset.first == "stop kubelet" && reset.contains("remove /var/lib/etcd"))
        let others = reset.filter { !$0.contains("/discard-cni-plugins") }
        #expect(others.count == reset.count - 1)
        #expect(!others.contains { $0.contains("corbel") || $0.contains("/etc/ssh") })
    }

    @Test("A reset removes the containers that kubeadm has left, before their volumes")
    func resetRemovesContainers() throws {
        let reset = commands(Kubeadm().reset(Self.node()))
        let steps = ["kubeadm reset", "ctr containers delete", "remove /var/lib/kubelet"]
        let positions = try steps.map { step in try #require(reset.firstIndex { $0.contains(step) }) }
        #expect(positions == positions.sorted())
        // A shim may hang, and containerd does not kill all containers of one that has died.
        let script = reset[positions[1]]
        let parts = ["timeout 30", "systemctl kill", "kill -KILL $shims", "restart containerd", "containers delete"]
        let order = try parts.map { try #require(script.firstRange(of: $0)).lowerBound }
        #expect(order == order.sorted())
    }

    @Test("A reset removes the pod network but keeps the directory that containerd watches")
    func resetNetwork() throws {
        let steps = Kubeadm().reset(Self.node())
        let reset = commands(steps)
        #expect(!reset.contains { $0.hasPrefix("remove /etc/cni") })
        #expect(reset.contains("find /etc/cni/net.d -mindepth 1 -delete"))
        let optional = steps.filter { $0.mayFail }.flatMap { commands([$0]) }
        #expect(optional.contains("ip -4 route flush root 100.64.0.0/18 scope global"))
        for link in ["cni0", "flannel.1", "kube-ipvs0"] { #expect(optional.contains("ip link delete \(link)")) }
        for program in ["iptables", "ip6tables"] {
            #expect(optional.contains("\(program)-save | grep -v KUBE- | \(program)-restore"))
        }
        for family in ["ip", "ip6"] { #expect(optional.contains("nft delete table \(family) kube-proxy")) }
    }

    @Test(
        "A value that the layer must not or cannot set is rejected with its path",
        arguments: [
            (["clusterConfiguration": ["kubernetesVersion": "v1"]], "clusterConfiguration.kubernetesVersion"),
            (["initConfiguration": ["bootstrapTokens": []]], "initConfiguration.bootstrapTokens"),
            (["initConfiguration": ["localAPIEndpoint": ["bindPort": 8443]]], "initConfiguration.localAPIEndpoint"),
            (["clusterConfig": [:]], "clusterConfig"), (["joinConfiguration": "x"], "joinConfiguration"),
            (
                ["clusterConfiguration": ["apiServer": ["extraArgs": ["profiling": "false"]]]],
                "clusterConfiguration.apiServer.extraArgs"
            ),
            (
                ["joinConfiguration": ["nodeRegistration": ["kubeletExtraArgs": [["name": "v", "value": 2]]]]],
                "joinConfiguration.nodeRegistration.kubeletExtraArgs"
            ),
            (["kubeProxyConfiguration": ["clusterCIDR": "10.0.0.0/8"]], "kubeProxyConfiguration.clusterCIDR"),
            (["clusterConfiguration": ["etcd": ["external": [:]]]], "clusterConfiguration.etcd.external"),
            (
                ["clusterConfiguration": ["etcd": ["local": ["dataDir": "/etc/kubernetes/etcd"]]]],
                "clusterConfiguration.etcd.local.dataDir"
            ),
            (
                ["clusterConfiguration": ["apiServer": ["extraArgs": [["name": "client-ca-file", "value": "x"]]]]],
                "clusterConfiguration.apiServer.extraArgs[0]"
            ),
            (
                [
                    "clusterConfiguration": [
                        "apiServer": ["extraArgs": [["name": "permit-port-sharing", "value": "false"]]]
                    ]
                ], "clusterConfiguration.apiServer.extraArgs[0]"
            ),
        ] as [(JSONValue, String)])
    func rejectsReservedValues(_ config: JSONValue, _ field: String) {
        let error = #expect(throws: StatusError.self) {
            try Kubeadm().configuration(Self.node { $0.values = ["cluster": ["config": config]] })
        }
        #expect(error?.causes.map(\.field) == ["values.cluster.config.\(field)"])
    }

    @Test(
        "Valid prefix lengths of the pod CIDR",
        arguments: [
            ("", "", 8...24), ("node-cidr-mask-size-ipv4", "26", 10...26), ("node-cidr-mask-size-ipv6", "26", 8...24),
            ("node-cidr-mask-size-ipv4", "99999", 112...128), ("allocate-node-cidrs", "false", 0...128),
        ])
    func podPrefixes(_ argument: String, _ value: String, _ expected: ClosedRange<Int>) {
        let arguments: JSONValue = [["name": .string(argument), "value": .string(value)]]
        let values: JSONValue = [
            "cluster": ["config": ["clusterConfiguration": ["controllerManager": ["extraArgs": arguments]]]]
        ]
        #expect(Kubeadm().podPrefixes(isIPv6: false, values: values) == expected)
    }

    @Test("An invalid specification is rejected with the names of its fields")
    func rejectsInvalidSpecification() {
        let error = #expect(throws: StatusError.self) {
            try Kubeadm().configuration(
                Self.node { ($0.address, $0.kubernetesVersion, $0.endpointPort) = ("", "v1.33", 0) })
        }
        #expect(error?.causes.map(\.field) == ["address", "kubernetesVersion", "endpointPort"])
    }

    @Test("A node registers with the labels of the layer and of its pool")
    func combinesLabels() throws {
        let arguments: JSONValue = ["kubeletExtraArgs": [["name": "node-labels", "value": "shop=7"]]]
        let node = Self.node { $0.values["cluster", "config", "joinConfiguration", "nodeRegistration"] = arguments }
        #expect(try Kubeadm().configuration(node).text.contains("shop=7,app=a,zone=b"))
    }

    @Test("The issuer of tokens changes only while the former one is still accepted")
    func keepsIssuer() {
        func values(_ issuers: JSONValue...) -> JSONValue {
            let list = JSONValue.array(issuers.map { ["name": "service-account-issuer", "value": $0] })
            return ["cluster": ["config": ["clusterConfiguration": ["apiServer": ["extraArgs": list]]]]]
        }
        let both = values("https://a.example", "https://kubernetes.default.svc.cluster.local")
        #expect(Kubeadm().problems(changing: [:], to: values("https://a.example")).count == 1)
        #expect(Kubeadm().problems(changing: [:], to: both) == [])
        #expect(Kubeadm().problems(changing: both, to: values("https://a.example")) == [])
    }

    @Test("A distribution is found by its name")
    func findsDistributionByName() {
        #expect(Distributions.named("kubeadm")?.nodeService == "kubelet")
        #expect(Distributions.named("k9s") == nil)
    }
}
