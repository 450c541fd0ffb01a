import CorbelAPI
import Foundation
import HostStateMachine
import Testing

@testable import Distributions

@Suite("The contract of every distribution")
struct ContractTests {
    static let names = Distributions.all.map { $0.name }
    static let roles: [HostPool.Role] = [.controlPlane, .worker]
    private static let golden = URL(fileURLWithPath: #filePath).deletingLastPathComponent().path + "/../Golden"

    private func node(_ role: HostPool.Role, _ version: String = "1.33.6", config: JSONValue = [:]) -> NodeSpecification
    {
        NodeSpecification(
            clusterName: "shop", nodeName: "host-1", address: "192.0.2.11", role: role, kubernetesVersion: version,
            endpointHost: "192.0.2.10", podCIDR: "10.244.0.0/16", serviceCIDR: "10.96.0.0/12", labels: ["zone": "a"],
            hostCA: "HOST CA\n", values: ["cluster": ["config": config]])
    }

    private func files(_ steps: [HostStep]) -> [HostFile] {
        steps.compactMap { step in
            guard case .writeFile(let file) = step.operation else { return nil }
            return file
        }
    }

    @Test("Its name is one of the API, and its pack and marker are its own", arguments: names)
    func isDistinct(name: String) throws {
        let own = try #require(Distributions.named(name))
        #expect(Distribution(rawValue: name) != nil)
        #expect(Distributions.ofPack(own.packName)?.name == name)
        #expect(Distributions.all.filter { $0.layout.marker.hasPrefix(own.layout.marker) }.count == 1)
    }

    @Test("The layer's flags replace kubelet's reservations", arguments: ["k3s", "rke2", "canonical"])
    func reservesResources(name: String) throws {
        func text(_ flag: String, _ value: String) throws -> String {
            let config: JSONValue =
                name == "canonical"
                ? ["extra-node-kubelet-args": JSONValue(["--\(flag)": value])]
                : ["kubelet-arg": .string("\(flag)=\(value)")]
            return files(try #require(Distributions.named(name)).join(node(.worker, config: config))).map(\.text)
                .joined()
        }
        let own = try text("system-reserved", "cpu=1.5")
        #expect(own.contains("system-reserved=cpu=1.5") && !own.contains("system-reserved=cpu=100m"))
        #expect(own.contains("kube-reserved=cpu=100m,memory=256Mi"))
        #expect(try !text("config", "/opt/kubelet.yaml").contains("kube-reserved"))
    }

    @Test("Its files start with the marker, outlast a repave, and go with a reset", arguments: names, roles)
    func ownsItsFiles(name: String, role: HostPool.Role) throws {
        let (own, host) = (try #require(Distributions.named(name)), node(role))
        var lists = [try own.join(host)]
        if role == .controlPlane { lists += [try own.initialize(host), try own.restore(host)] }
        let removed = own.reset(host).compactMap { step -> String? in
            guard case .remove(let path) = step.operation else { return nil }
            return path
        }
        for steps in lists {
            #expect(files([steps[0]]).first?.path.hasPrefix(own.layout.marker + "/") == true)
            let read = [own.layout.adminKubeconfig, own.layout.clusterCA, own.joinMaterial.directory]
            for path in files(steps).map(\.path) + read {
                #expect(path.hasPrefix("/etc/kubernetes/") || path.hasPrefix("/var/"), "\(path)")
                #expect(removed.contains { path.hasPrefix($0) }, "\(path)")
            }
        }
    }

    @Test("Only a new cluster gets a key for its Secrets, which its hosts then share", arguments: names)
    func encryptsSecrets(name: String) throws {
        let (own, host) = (try #require(Distributions.named(name)), node(.controlPlane))
        let create = Hardening(directory: own.joinMaterial.directory).createEncryptionKey.operation
        let lists = [try own.initialize(host), try own.join(host), try own.restore(host)]
        let creates: [Bool] = lists.map { steps in steps.contains { $0.operation == create } }
        #expect(creates == [true, false, false])
        #expect(own.joinMaterial.controlPlaneFiles.last { !$0.isOptional }?.path == Hardening.encryptionFile)
    }

    @Test("A renewal needs no API server, risks no quorum, and ends on the disk", arguments: names)
    func renewsCertificates(name: String) throws {
        let (own, host) = (try #require(Distributions.named(name)), node(.controlPlane))
        let watched = own.certificates(.controlPlane).flatMap { $0.paths }
        #expect(watched.contains(own.layout.serverCertificate))
        let steps = try own.renewCertificates(host)
        var waitsForQuorumFirst = false
        for (index, step) in steps.enumerated() {
            guard case .waitFor(let condition, _) = step.operation else { continue }
            switch condition {
            case .datastoreKeepsQuorum: waitsForQuorumFirst = index == 0
            case .certificateIsValid: break
            default: Issue.record("\(step.name)")
            }
        }
        // Only kubeadm leaves the host's member running.
        #expect(waitsForQuorumFirst || name == "kubeadm")
        for last in [steps.suffix(1), try own.renewCertificates(node(.worker)).suffix(2)] {
            let syncs = last.contains { step in
                guard case .run(let command, _) = step.operation else { return false }
                return command == ["sync"]
            }
            #expect(syncs)
        }
    }

    @Test("A restore keeps the snapshot's keys and data, and loads it once before removing it", arguments: names)
    func restoresSnapshot(name: String) throws {
        let own = try #require(Distributions.named(name))
        #expect(own.datastore.programs.isSubset(of: own.image.programs))
        #expect(throws: StatusError.self) { try own.restore(node(.worker)) }
        let steps = try own.restore(node(.controlPlane))
        var kept = own.joinMaterial.controlPlaneFiles.map { "\(own.joinMaterial.directory)/\($0.path)" }
        let snapshot: String?
        switch own.datastore {
        case .etcd(let layout):
            kept.append(layout.dataDirectory)
            snapshot = layout.restoredSnapshot
        case .dqlite(let layout):
            kept.append(layout.dataDirectory)
            snapshot = layout.restoredSnapshot
        }
        var changed = files(steps).map { $0.path }
        for step in steps {
            if case .remove(let path) = step.operation { changed.append(path) }
        }
        let lost = kept.filter { path in changed.contains { "\(path)/".hasPrefix("\($0)/") } }
        #expect(lost.isEmpty)
        guard let snapshot else { return }
        let found = steps.firstIndex { step in
            guard case .shell(let script, _) = step.operation else { return false }
            return script.contains(snapshot)
        }
        let load = try #require(found)
        let removal = steps.firstIndex { $0.operation == .remove(path: snapshot) } ?? 0
        #expect(load < removal)
        #expect(!steps[load].unless.isEmpty && !steps[load].mayFail)
    }

    @Test("It refuses what cannot work", arguments: names)
    func refusesInvalidInput(name: String) throws {
        let own = try #require(Distributions.named(name))
        #expect(throws: StatusError.self) { try own.initialize(node(.worker)) }
        #expect(throws: StatusError.self) { try own.join(node(.worker, "1.25.16")) }
        #expect(throws: StatusError.self) { try own.configure(node(.worker, config: "text"), restartsNode: true) }
        #expect(throws: StatusError.self) {
            try own.upgrade(node(.worker), from: "1.31.9", isFirst: false, restartsNode: true)
        }
    }

    @Test("The node restarts only for a change, and a rollback needs no cluster", arguments: names, roles)
    func limitsDisruption(name: String, role: HostPool.Role) throws {
        let (own, host) = (try #require(Distributions.named(name)), node(role))
        let restart = HostStep.Operation.restartService(own.nodeService)
        let restarts = try own.configure(host, restartsNode: true).filter { $0.operation == restart }
        #expect(!restarts.isEmpty && restarts.allSatisfy { !$0.unless.isEmpty })
        let upgrade = try own.upgrade(host, from: "1.32.9", isFirst: true, restartsNode: false)
        #expect(!upgrade.contains { $0.operation == restart })
        let undo = try own.undoUpgrade(node(role, "1.32.9"), from: "1.33.6")
        #expect(undo.cannotBeUndone.isEmpty == (role == .worker))
        for step in undo.steps where !step.mayFail {
            if case .waitFor = step.operation { Issue.record("\(step.name)") }
        }
    }

    @Test(
        "Its configuration is that of its golden file",
        arguments: names.map { ($0, "1.33.6") } + [("kubeadm", "1.29.4")])
    func matchesGoldenFile(name: String, version: String) throws {
        let own = try #require(Distributions.named(name))
        let (server, worker) = (node(.controlPlane, version), node(.worker, version))
        let parts = [
            ("image", own.image.files), ("first host", files(try own.initialize(server))),
            ("control plane", files(try own.join(server))), ("worker", files(try own.join(worker))),
        ]
        var (text, shown) = ("", Set<[UInt8]>())
        for (title, written) in parts {
            for file in written where shown.insert(file.content).inserted {
                text += "==> \(title): \(file.path) <==\n\(file.text)\n"
            }
        }
        let path = "\(Self.golden)/\(name)-\(version).txt"
        if ProcessInfo.processInfo.environment["UPDATE_GOLDEN"] != nil {
            try text.write(toFile: path, atomically: true, encoding: .utf8)
        }
        let expected = try? String(contentsOfFile: path, encoding: .utf8)
        #expect(text == expected, "run `make golden`, and read the difference")
    }

    @Test(
        "K3s and RKE2 get only their command's flags, and the agent's arguments win", arguments: ["k3s", "rke2"], roles)
    func writesKnownFlags(name: String, role: HostPool.Role) throws {
        let own = name == "k3s" ? Rancher.k3s : Rancher.rke2
        let host = node(role, config: ["kube-apiserver-arg": ["--anonymous-auth=false", "v=2"]])
        let config = try JSONValue(parsing: own.configuration(host)[0].content)
        let allowed = role == .worker ? own.agentFlags : own.keys.known
        #expect(Set(config.objectValue?.keys ?? []).subtracting(allowed) == [])
        guard role == .controlPlane else { return }
        let arguments = config["kube-apiserver-arg"]?.stringList ?? []
        #expect(arguments.first == "v=2" && arguments.contains("anonymous-auth=true"))
    }

    @Test(
        "The etcd of K3s and RKE2 gets a list of cipher suites, unless the layer rules that out",
        arguments: [("log-level=warn", true), ("cipher-suites=[A]", false), ("--tls-min-version=TLS1.3", false)])
    func restrictsEtcdCiphers(given: String, addsList: Bool) throws {
        let host = node(.controlPlane, config: ["etcd-arg": .string(given)])
        for own in [Rancher.k3s, Rancher.rke2] {
            let config = try JSONValue(parsing: own.configuration(host)[0].content)
            let arguments = config["etcd-arg"]?.stringList ?? []
            let hasList = arguments.contains { $0.hasPrefix("cipher-suites=[TLS_") && $0.hasSuffix("]") }
            #expect(arguments.first == given && hasList == addsList)
        }
    }

    @Test("K3s and RKE2 apply only taints just at the join")
    func appliesLabelsAtRestart() {
        let paths = Rancher.k3s.valueUses.filter { $0.use == .join }.map { $0.path }
        #expect(paths == ["cluster.config.node-taint"])
    }

    @Test("K3s warns that Secrets are encrypted in any case", arguments: [true, false])
    func overridesEncryption(isOn: Bool) {
        let given: JSONValue = ["secrets-encryption": .bool(isOn)]
        let result = Rancher.k3s.normalized(given, version: "1.33.6", network: NetworkSpec())
        #expect(result.config["secrets-encryption"] == nil)
        #expect(result.overridden.isEmpty == isOn)
    }

    @Test("RKE2's own key for the audit policy replaces the default")
    func keepsAuditPolicy() {
        let host = node(.controlPlane, config: ["audit-policy-file": "/etc/policy.yaml"])
        #expect(!Rancher.rke2.configuration(host)[0].text.contains("audit-policy-file="))
    }

    @Test("Canonical Kubernetes gets only keys of its own, and refuses what it does not support")
    func limitsCanonical() {
        let own = Canonical()
        let keys = own.bootstrapConfiguration(node(.controlPlane)).objectValue?.keys ?? []
        #expect(own.keys.known.isSuperset(of: keys))
        let cluster = EdgeCluster(json: ["spec": ["fips": true, "network": ["overlay": [:]]]])
        #expect(own.problems(cluster: cluster).map(\.field) == ["spec.fips", "spec.network.overlay"])
        let values: JSONValue = ["options": ["kubernetes": ["arm64Uri": "r/a:1"]]]
        #expect(own.problems(kubernetesVersion: "1.33.6", values: values).count == 1)
    }

    @Test("kubeadm refuses fields of v1beta4 before 1.31", arguments: [("1.30.3", 1), ("1.31.0", 0)])
    func refusesLaterFields(version: String, count: Int) {
        let values = node(.worker, config: ["clusterConfiguration": ["proxy": ["disabled": true]]]).values
        #expect(Kubeadm().problems(kubernetesVersion: version, values: values).count == count)
    }

    @Test("A running cluster keeps the file that encrypts its Secrets", arguments: names)
    func keepsEncryptionFile(name: String) throws {
        let own = try #require(Distributions.named(name))
        func values(_ file: String) -> JSONValue {
            let argument: JSONValue = ["name": "encryption-provider-config", "value": .string(file)]
            let config: JSONValue = [
                "clusterConfiguration": ["apiServer": ["extraArgs": [argument]]],
                "kube-apiserver-arg": .string("encryption-provider-config=\(file)"),
                "extra-node-kube-apiserver-args": ["--encryption-provider-config": .string(file)],
            ]
            return ["cluster": ["config": config]]
        }
        let all: [JSONValue] = [[:], values("/a"), values("/b")]
        for old in all {
            let accepted = all.filter { own.problems(changing: old, to: $0).isEmpty }
            #expect(accepted == [old])
        }
    }

    @Test("RKE2 installs no Traefik, which is its default from 1.36", arguments: ["1.35.0", "1.36.0"])
    func installsNoIngress(version: String) throws {
        let config = try JSONValue(parsing: Rancher.rke2.configuration(node(.controlPlane, version))[0].content)
        #expect(config["ingress-controller"]?.stringValue == (version == "1.36.0" ? "none" : nil))
    }

    @Test("K3s and RKE2 leave the snapshots of etcd to Corbel", arguments: ["k3s", "rke2"])
    func takesNoSnapshots(name: String) throws {
        let own = name == "k3s" ? Rancher.k3s : Rancher.rke2
        let config = try JSONValue(parsing: own.configuration(node(.controlPlane, "1.33.6"))[0].content)
        #expect(config["etcd-disable-snapshots"] == true)
        let values: JSONValue = ["cluster": ["config": ["etcd-snapshot-retention": 5]]]
        #expect(own.problems(kubernetesVersion: "1.33.6", values: values).first?.detail.contains("spec.backup") == true)
    }

    @Test("K3s and RKE2 warn about what another `disable` turns on")
    func warnsAboutEnabledComponents() {
        let given: JSONValue = ["disable": ["local-storage,servicelb", "rke2-ingress-nginx"]]
        for (own, enabled) in [
            (Rancher.k3s, "on metrics-server, traefik:"),
            (Rancher.rke2, "on rke2-metrics-server, rke2-snapshot-controller,"),
        ] {
            let warning = own.normalized(given, version: "1.33.6", network: NetworkSpec()).overridden.first ?? ""
            #expect(warning.contains(enabled))
        }
    }

    @Test("FIPS mode refuses a list without cipher suites", arguments: ["", "TLS_AES_128_GCM_SHA256"])
    func refusesEmptyCipherList(suite: String) {
        let argument: JSONValue = ["name": "cipher-suites", "value": .string(suite)]
        let list: [JSONValue] = suite.isEmpty ? [] : [.string(suite)]
        let configs: [JSONValue] = [
            ["extraArgs": [argument]], ["tlsCipherSuites": .array(list)], ["tlsCipherSuites": list.first ?? .null],
            ["kubelet-arg": .string("--tls-cipher-suites=\(suite)")], ["etcd-arg": .string("cipher-suites=[\(suite)]")],
        ]
        let expected = suite.isEmpty ? 1 : 0
        for config in configs {
            let problems = Hardening.fipsProblems(in: ["cluster": ["config": config]])
            #expect(problems.count == expected, "\(config.encodedText)")
        }
    }

    @Test("An error of FIPS mode names the key, and offers only values of its kind")
    func namesUnapprovedAlgorithms() {
        let argument: JSONValue = ["name": "tls-min-version", "value": "VersionTLS10"]
        let config: JSONValue = [
            "extraArgs": [argument], "kubelet-arg": ["tls-cipher-suites=TLS_RSA_WITH_RC4_128_SHA"],
        ]
        let problems = Hardening.fipsProblems(in: ["cluster": ["config": config]])
        #expect(problems.map(\.field) == ["cluster.config.extraArgs.tls-min-version", "cluster.config.kubelet-arg"])
        #expect(problems.first?.detail == #"supported values: "VersionTLS12""#)
        #expect(problems.last?.detail.contains("VersionTLS") == false)
    }

    @Test(
        "A switch takes only a Boolean, which may be quoted",
        arguments: [("k3s", "protect-kernel-defaults"), ("rke2", "selinux"), ("canonical", "disable-system-tuning")])
    func checksSwitches(name: String, key: String) throws {
        let own = try #require(Distributions.named(name))
        let rows: [(JSONValue, String?)] = [(true, nil), ("false", nil), ("banana", "must be true or false")]
        for (value, detail) in rows {
            let config = own.normalized([key: value], version: "1.33.6", network: NetworkSpec()).config
            let problems = own.problems(kubernetesVersion: "1.33.6", values: ["cluster": ["config": config]])
            #expect(problems.first?.detail == detail)
        }
    }
}
