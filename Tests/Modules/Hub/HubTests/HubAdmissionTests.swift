import APIServer
import CorbelAPI
import EffectsLinux
import HostRegistration
import ResourceClient
import ResourceStore
import Testing

@testable import Hub

@Suite("Admission of clusters and hosts")
struct HubAdmissionTests {
    private let server: APIServer
    private let hub: any ResourceClient
    /// The same objects without admission checks, as written by an older hub with fewer rules.
    private let unchecked: any ResourceClient

    init() async throws {
        let store = MemoryStore()
        let (clock, random) = (SystemClock(), SystemRandom())
        let reader = APIServer.inMemory(store: store, clock: clock, random: random).client(as: HubServer.systemUser)
        unchecked = reader
        server = APIServer.inMemory(
            authorizer: UnionAuthorizer([
                MastersAuthorizer(), HostAuthorizer(objects: ObjectCache(store: store, registry: .hub)) { _ in false },
            ]),
            plugins: [
                ClusterAdmission(), HostNameAdmission(),
                RestoredAdmission(client: reader),
                ReportAdmission(client: reader), EndpointAdmission(client: reader), ProfileAdmission(client: reader),
                HostDeletionAdmission(client: reader, time: clock), ProjectAdmission(client: reader),
                OpenUpdateAdmission(client: reader),
            ], store: store, clock: clock, random: random)
        hub = server.client(as: HubServer.systemUser)
        _ = try await hub.create(Namespace(name: "default"), by: "test")
    }

    /// Creates the cluster `shop` with a status, as the hub stores it.
    private func cluster(
        status: JSONValue = [:], _ change: (inout EdgeCluster) -> Void = { _ in }
    ) async throws -> EdgeCluster {
        var cluster = EdgeCluster.sample()
        change(&cluster)
        cluster = try await hub.create(cluster, by: "test")
        cluster.status = status
        return try await hub.updateStatus(cluster, by: "test")
    }

    /// Creates the control-plane host `m1`, and returns a client with its identity.
    private func host() async throws -> any ResourceClient {
        var host = EdgeHost(namespace: "default", name: "m1")
        host.isApproved = true
        host.consumerCluster = "shop"
        let uid = try await hub.create(host, by: "test").uid
        return server.client(as: HostIdentity(namespace: "default", name: "m1").user(uid: uid))
    }

    @Test(
        "Taints that no node could have are refused",
        arguments: [
            (["key": "two words", "effect": "NoSchedule"], "spec.pools[0].taints[1]"),
            (["key": "till", "value": "-", "effect": "NoSchedule"], "spec.pools[0].taints[1][till]"),
            (["key": "closed", "value": "2", "effect": "NoExecute"], "spec.pools[0].taints[1]"),
            (["key": "closed", "effect": "NoSchedule"], nil),
        ] as [(JSONValue, String?)])
    func rejectsInvalidTaints(second: JSONValue, field: String?) async throws {
        let pool: JSONValue = [
            "name": "masters", "role": "control-plane", "hosts": ["m1"],
            "taints": [["key": "closed", "effect": "NoExecute"], second],
        ]
        var fields: [String] = []
        do {
            _ = try await cluster { $0.json["spec", "pools"] = [pool] }
        } catch let error as StatusError {
            fields = error.causes.map(\.field)
        }
        #expect(fields == [field].compactMap(\.self))
    }

    @Test("A host reports only what its site observes, and only once the site runs the cluster")
    func hostWritesOnlySiteFields() async throws {
        let host = try await host()
        let before = try await cluster(status: ["owner": "Hub", "epoch": 2])
        var forged = before
        forged.status = [
            "owner": "Site", "epoch": 1_000_000, "resetCompleted": ["m2"], "pendingReset": ["m1"], "readyHosts": 1,
            "pivot": ["step": "Sealed", "epoch": 7],
        ]
        var written = try await host.updateStatus(forged, by: "test")
        #expect(written.status == before.status)
        written.status = ["owner": "Site", "epoch": 2]
        written = try await hub.updateStatus(written, by: "test")
        forged.resourceVersion = written.resourceVersion
        let expected: JSONValue = ["owner": "Site", "epoch": 2, "pendingReset": ["m1"], "readyHosts": 1]
        #expect(try await host.updateStatus(forged, by: "test").status == expected)
    }

    @Test("A host cannot report a member of the control plane that no user has put there")
    func hostCannotPromoteWorker() async throws {
        let host = try await host()
        var forged = try await cluster(status: ["owner": "Site", "epoch": 2, "controlPlaneMembers": ["leaving"]])
        forged.controlPlaneMembers = ["leaving", "m1", "worker"]
        #expect(try await host.updateStatus(forged, by: "test").controlPlaneMembers == ["leaving", "m1"])
    }

    @Test("A host can write only its site's restore report to a restored cluster")
    func hostWritesOnlyRestoreReport() async throws {
        let host = try await host()
        var stored = try await cluster(status: ["owner": "Site", "epoch": 2]) {
            $0.annotations["corbel.dev/restored"] = "2026-01-01T00:00:00Z"
        }
        let report: JSONValue = ["cluster": ["status": ["epoch": 3]]]
        stored.status = ["owner": "Hub", "readyHosts": 1, "pivot": ["step": "Sealed", "site": report]]
        let written = try await host.updateStatus(stored, by: "test")
        #expect(written.status == ["owner": "Site", "epoch": 2, "pivot": ["site": report]])
        stored = written
        stored.json["status", "pivot", "site", "cluster", "status", "epoch"] = JSONValue(Int.max)
        await #expect(throws: StatusError.self) { try await host.updateStatus(stored, by: "test") }
    }

    @Test("A claimed host cannot be deleted before the cluster releases it or is deleted")
    func protectsClaimedHost() async throws {
        _ = try await host()
        let cluster = try await cluster()
        let key = EdgeHost.key(namespace: "default", name: "m1")
        let error = await #expect(throws: StatusError.self) { try await hub.delete(key) }
        #expect(error?.reason == .conflict)
        #expect(error?.message.contains("EdgeCluster shop") == true && error?.message.contains("a new name") == true)
        try await hub.delete(cluster.key)
        try await hub.delete(key)
        #expect(try await hub.find(EdgeHost.self, namespace: "default", name: "m1") == nil)
    }

    @Test(
        "An approved update can be deleted once it has finished, or once its cluster is gone", arguments: [true, false])
    func protectsApprovedUpdate(isFinished: Bool) async throws {
        let cluster = try await cluster()
        var update = ClusterUpdate(namespace: "default", name: "shop-1-2-b")
        update.clusterName = cluster.name
        (update.fromRevision, update.toRevision) = ("shop-1-1-a", update.name)
        update.ownerReferences = [OwnerReference(to: cluster, isController: true)]
        update.json["spec", "approval"] = ["approved": true, "revision": .string(update.name)]
        update = try await hub.create(update, by: "test")
        let key = update.key
        let error = await #expect(throws: StatusError.self) { try await hub.delete(key) }
        #expect(error?.reason == .conflict)
        #expect(error?.message.contains("corbel rollout abort shop-1-2-b -n default") == true)
        if isFinished {
            update.phase = .aborted
            _ = try await hub.updateStatus(update, by: "test")
        } else {
            try await hub.delete(cluster.key)
        }
        try await hub.delete(key)
        #expect(try await hub.find(ClusterUpdate.self, namespace: "default", name: key.name) == nil)
    }

    @Test(
        "The EdgeHost of a revoked host stays while its certificate is valid, unless its project is deleted",
        arguments: [(3600, true), (-3600, true), (3600, false)])
    func protectsRevokedHost(secondsLeft: Int, isRevoked: Bool) async throws {
        _ = try await hub.create(Namespace(name: "north"), by: "test")
        var host = EdgeHost(namespace: "north", name: "m1")
        host.json["spec", "revoked"] = .bool(isRevoked)
        host = try await hub.create(host, by: "test")
        let end = SystemClock().now + .seconds(secondsLeft)
        host.json["status", "certificateExpires"] = .string(end.rfc3339)
        host = try await hub.updateStatus(host, by: "test")
        if secondsLeft > 0, isRevoked {
            let error = await #expect(throws: StatusError.self) { try await hub.delete(host.key) }
            #expect(error?.reason == .conflict && error?.message.contains("until \(end.rfc3339)") == true)
            try await hub.delete(Namespace.key(name: "north"))
        }
        try await hub.delete(host.key)
        #expect(try await hub.find(EdgeHost.self, namespace: "north", name: "m1") == nil)
    }

    @Test("A namespace with clusters cannot be deleted, since their hosts could not be reset")
    func protectsNamespaceWithClusters() async throws {
        let north = try await hub.create(Namespace(name: "north"), by: "test")
        let cluster = try await hub.create(EdgeCluster.sample(in: "north"), by: "test")
        let error = await #expect(throws: StatusError.self) { try await hub.delete(north.key) }
        #expect(error?.reason == .conflict && error?.message.contains("delete the clusters first") == true)
        #expect(error?.message.hasSuffix(": shop; their data is lost") == true)
        try await hub.delete(cluster.key)
        try await hub.delete(north.key)
        #expect(try await hub.find(Namespace.self, name: "north")?.isDeleting == true)
    }

    @Test(
        "Overflowing numbers, invalid addresses and excessively long lists are refused",
        arguments: [
            (["status", "epoch"], JSONValue(Int.max)), (["status", "pivot"], ["epoch": JSONValue(Int.max)]),
            (["status", "scaledPools"], ["workers": -1]),
            (["status", "site"], ["caBundle": "PEM", "endpoints": ["192.0.2.1:6443\nusers: []"]]),
            (["spec", "update"], ["drainTimeout": "99999999999999999999999999h"]),
            (["status", "waits"], .array((0...5000).map { ["message": .string("\($0)")] })),
            (["status", "pendingReset"], JSONValue((0...10_000).map { "host-\($0)" })),
        ] as [([String], JSONValue)])
    func rejectsOutOfRangeValues(path: [String], value: JSONValue) async throws {
        var changed = try await cluster()
        changed.json[path: path] = value
        let error = await #expect(throws: StatusError.self) {
            let part: Subresource? = path[0] == "status" ? .status : nil
            _ = try await hub.update(Unstructured(changed), subresource: part, WriteOptions(fieldManager: "test"))
        }
        #expect(error?.reason == .invalid)
        #expect(error?.message.contains(path.joined(separator: ".")) == true)
    }

    @Test(
        "A control plane endpoint is not the address of a worker; hosts of other clusters do not matter",
        arguments: [
            ("10.0.0.1", nil), ("10.0.0.7", "w1 uses it"), ("2001:db8:0::7", "w2 uses it"),
            ("10.0.0.9", nil), ("w1.example", nil),
        ] as [(String, String?)])
    func rejectsWorkerAddressAsEndpoint(host: String, expectedError: String?) async throws {
        for (name, address) in [("m1", "10.0.0.1"), ("w1", "10.0.0.7"), ("w2", "2001:db8::7"), ("x1", "10.0.0.9")] {
            var host = try await hub.create(EdgeHost(namespace: "default", name: name), by: "test")
            host.json["status", "address"] = .string(address)
            _ = try await hub.updateStatus(host, by: "test")
        }
        let user = server.client(as: UserInfo(name: "ada", groups: [UserInfo.mastersGroup]))
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.spec = [
            "profiles": [["name": "base", "version": "1.0.0"]],
            "pools": [
                ["name": "masters", "role": "control-plane", "hosts": ["m1"]],
                ["name": "workers", "role": "worker", "hosts": ["w1"], "spares": ["w2"]],
            ],
            "network": ["controlPlaneEndpoint": ["host": .string(host)]],
        ]
        do {
            _ = try await user.create(cluster, by: "test")
            #expect(expectedError == nil)
        } catch let error as StatusError {
            #expect(error.message.contains("spec.network.controlPlaneEndpoint.host"))
            #expect(expectedError.map(error.message.contains) == true, "\(error.message)")
        }
    }

    @Test(
        "The name of a cluster or a host is a DNS label, so that other objects can refer to it",
        arguments: ["shop.berlin", String(repeating: "a", count: 64), String(repeating: "a", count: 63)])
    func requiresDNSLabelNames(name: String) async throws {
        let isLabel = name.utf8.count == 63
        let cluster = EdgeCluster.sample(name)
        for object in [Unstructured(cluster), Unstructured(EdgeHost(namespace: "default", name: name))] {
            do {
                _ = try await hub.create(object, WriteOptions(fieldManager: "test"))
                #expect(isLabel)
            } catch let error as StatusError {
                #expect(!isLabel)
                #expect(error.message.contains(#"metadata.name: Invalid value: "\#(name)": must be a DNS label"#))
            }
        }
    }

    @Test(
        "An object that breaks a newer rule accepts other changes, and only a valid value in place of its own")
    func clusterValidationRatchets() async throws {
        var cluster = try await self.cluster()
        cluster.json["spec", "update", "validateTimeout"] = "0s"
        cluster = try await unchecked.update(cluster, by: "test")
        cluster.annotations["a"] = "b"
        cluster = try await hub.update(cluster, by: "test")
        cluster.json["spec", "update", "validateTimeout"] = "36h"
        await #expect(throws: StatusError.self) { try await hub.update(cluster, by: "test") }
        cluster.json["spec", "update", "validateTimeout"] = "24h"
        _ = try await hub.update(cluster, by: "test")
    }

    @Test("A misspelt role is reported itself, not the missing control plane that follows from it")
    func reportsSchemaErrorFirst() async throws {
        let error = await #expect(throws: StatusError.self) {
            _ = try await cluster { $0.json["spec", "pools"] = [["name": "cp", "role": "master", "hosts": ["m1"]]] }
        }
        #expect(error?.causes.map(\.field) == ["spec.pools[0].role"])
    }

    @Test("A pool that breaks a newer rule blocks neither other changes nor its correction")
    func poolValidationRatchets() async throws {
        func pools(_ labels: JSONValue) -> JSONValue {
            [["name": "masters", "role": "control-plane", "hosts": ["m1"], "labels": labels]]
        }
        var cluster = try await self.cluster()
        cluster.json["spec", "pools"] = pools(["tier": "front of the shop"])
        cluster = try await unchecked.update(cluster, by: "test")
        cluster.annotations["a"] = "b"
        cluster = try await hub.update(cluster, by: "test")
        cluster.json["spec", "pools"] = pools(["tier": "back of the shop"])
        await #expect(throws: StatusError.self) { try await hub.update(cluster, by: "test") }
        cluster.json["spec", "pools"] = pools(["tier": "front"])
        _ = try await hub.update(cluster, by: "test")
    }

    @Test("A profile that violates the schema is not checked any further")
    func checksProfileSchemaFirst() async {
        var profile = ClusterProfile(namespace: "default", name: "base")
        profile.spec = [
            "type": "add-on", "version": "1.0.0", "variables": [["name": .string(String(repeating: "x", count: 64))]],
            "layers": [["name": "web", "type": "addon", "values": "a: {{ .corbel.var.y }}"]],
        ]
        let error = await #expect(throws: StatusError.self) { try await hub.create(profile, by: "test") }
        #expect(error?.causes.map(\.field) == ["spec.variables[0].name"])
    }

    @Test("Two objects cannot be the same version of a profile")
    func refusesSecondProfileOfVersion() async throws {
        let user = server.client(as: UserInfo(name: "ada", groups: [UserInfo.mastersGroup]))
        func profile(_ name: String, of sharedName: String?, _ version: String) -> ClusterProfile {
            var profile = ClusterProfile(namespace: "default", name: name)
            profile.spec = [
                "type": "add-on",
                "layers": [["name": "web", "type": "addon", "pack": ["name": "a", "version": "1.0.0"]]],
            ]
            profile.sharedName = sharedName
            profile.version = version
            return profile
        }
        _ = try await user.create(profile("first", of: "web", "1.0.0"), by: "test")
        for (name, sharedName) in [("copy", "web"), ("web", nil), ("web", "other"), ("copy", "first")] {
            let copy = profile(name, of: sharedName, "1.0.0")
            let error = await #expect(throws: StatusError.self) { try await user.create(copy, by: "test") }
            #expect(error?.causes.map(\.field) == ["spec.version"])
            #expect(error?.message.contains("the ClusterProfile first") == true)
        }
        var next = try await user.create(profile("next", of: "web", "1.1.0"), by: "test")
        next.version = "1.0.0"
        await #expect(throws: StatusError.self) { try await user.update(next, by: "test") }

        // An earlier release has accepted this one.
        var stored = try await unchecked.create(profile("stored", of: "web", "1.0.0"), by: "test")
        stored.summary = "still editable"
        _ = try await user.update(stored, by: "test")

        var shared = profile("shared", of: "dns", "1.0.0")
        shared.annotations[Sharing.annotation] = "platform"
        _ = try await hub.create(shared, by: "test")
        _ = try await user.create(profile("own", of: "dns", "1.0.0"), by: "test")
    }

    @Test("A profile that breaks a newer rule can still be annotated and deleted")
    func profileValidationRatchets() async throws {
        var profile = ClusterProfile(namespace: "default", name: "base")
        profile.json["metadata", "finalizers"] = ["example.dev/held"]
        profile.spec = ["type": "infra", "version": "1.0.0", "layers": [["name": "os", "type": "os"]]]
        await #expect(throws: StatusError.self) { try await hub.create(profile, by: "test") }
        profile = try await unchecked.create(profile, by: "test")
        profile.annotations["a"] = "b"
        profile = try await hub.update(profile, by: "test")
        try await hub.delete(profile.key)
        #expect(try await hub.get(profile.key).isDeleting)
    }

    @Test(
        "Network ranges that kubeadm would refuse on the first host are refused at once",
        arguments: [
            (["podCIDR": "10.244.0.0"], "podCIDR", "must be an address range"),
            (["podCIDR": "10.244.0.0/016"], "podCIDR", "must be an address range"),
            (["podCIDR": "10.0.0.0/16,10.1.0.0/16"], "podCIDR", "must be an address range"),
            (["podCIDR": "10.244.0.0/29"], "podCIDR", "must have a prefix length from /0 to /28"),
            (["podCIDR": "100.64.0.0/16"], "podCIDR", "must not overlap with serviceCIDR, 100.64.64.0/18"),
            (["podCIDR": "100.64.127.0/24"], "podCIDR", "must not overlap with serviceCIDR, 100.64.64.0/18"),
            (["podCIDR": "10.0.0.0/16,fe80::/56"], "podCIDR", "the link-local addresses, fe80::/10"),
            (["serviceCIDR": "127.1.0.0/16"], "serviceCIDR", "the loopback addresses"),
            (["controlPlaneEndpoint": ["host": "127.0.0.1"]], "controlPlaneEndpoint.host", "the loopback addresses"),
            (["overlay": ["cidr": "127.0.0.0/24"]], "overlay.cidr", "the loopback addresses"),
            (["overlay": ["cidr": "169.254.1.0/24"]], "overlay.cidr", "the link-local addresses"),
            (["overlay": ["cidr": "239.1.0.0/24"]], "overlay.cidr", "the multicast addresses"),
            (["podCIDR": "fd00::/56"], "podCIDR", "must start with the same address family"),
            (["serviceCIDR": "10.0.0.0/8"], "serviceCIDR", "must have a prefix length from /12 to /28"),
            (["serviceCIDR": "100.64.63.0/24"], "podCIDR", "must not overlap with serviceCIDR, 100.64.63.0/24"),
            (
                ["podCIDR": "fd00::/56", "serviceCIDR": "fd01::/64"], "serviceCIDR",
                "must have a prefix length from /108"
            ),
            (["podCIDR": "10.0.0.0/16,fd00::/56", "serviceCIDR": "10.1.0.0/16,fd00::100:0/112"], "podCIDR", "overlap"),
            (["controlPlaneEndpoint": ["host": "100.64.64.9"]], "controlPlaneEndpoint.host", "within serviceCIDR"),
            (
                ["podCIDR": "192.168.0.0/16", "controlPlaneEndpoint": ["host": "192.168.1.9"]],
                "controlPlaneEndpoint.host", "must not be within podCIDR, 192.168.0.0/16"
            ),
            (["controlPlaneEndpoint": ["host": "10.0.0.9:6443"]], "controlPlaneEndpoint.host", "must be an IP address"),
        ] as [(JSONValue, String, String)])
    func rejectsInvalidNetwork(network: JSONValue, field: String, detail: String) async throws {
        let error = await #expect(throws: StatusError.self) {
            _ = try await cluster { $0.json["spec", "network"] = network }
        }
        #expect(error?.causes.map(\.field) == ["spec.network.\(field)"])
        #expect(error?.message.contains(detail) == true, "\(error?.message ?? "")")
    }

    @Test(
        "Network settings for IPv4, IPv6 and both are accepted",
        arguments: [
            ["podCIDR": "10.244.0.0/16"], ["podCIDR": "100.64.128.0/18"], ["serviceCIDR": "10.96.0.0/12"],
            ["podCIDR": "fd00::/56", "serviceCIDR": "fd01::/112"],
            ["podCIDR": "10.0.0.0/16,fd00::/56", "serviceCIDR": "10.1.0.0/16,fd01::/112"],
            ["controlPlaneEndpoint": ["host": "shop-1.example"]], ["controlPlaneEndpoint": ["host": "fd00::9"]],
        ] as [JSONValue])
    func acceptsValidNetwork(network: JSONValue) async throws {
        _ = try await cluster { $0.json["spec", "network"] = network }
    }

    @Test(
        "Network settings can change until provisioning starts; later, an error names the current value",
        arguments: [
            ("Pending", ["podCIDR": "10.0.0.0/16"], nil), ("Running", ["podCIDR": "100.64.0.0/18"], nil),
            ("Provisioning", ["podCIDR": "10.0.0.0/16"], #"must remain "100.64.0.0/18""#),
            ("Provisioning", ["controlPlaneEndpoint": ["host": "10.0.0.9"]], "try again when it is running"),
        ] as [(String, JSONValue, String?)])
    func networkIsImmutableAfterProvisioning(phase: String, network: JSONValue, expectedError: String?) async throws {
        var changed = try await cluster(status: ["phase": .string(phase)])
        changed.json["spec", "network"] = network
        do {
            _ = try await hub.update(changed, by: "test")
            #expect(expectedError == nil)
        } catch let error as StatusError {
            let field = network.objectValue?.first?.key ?? ""
            #expect(error.message.contains("spec.network.\(field)"))
            #expect(expectedError.map(error.message.contains) == true, "\(error.message)")
        }
    }

    @Test("spec.fips can change only until provisioning starts", arguments: ["Pending", "Running"], [true, false])
    func fipsIsImmutable(phase: String, isFIPS: Bool) async throws {
        var changed = try await cluster(status: ["phase": .string(phase)]) { $0.isFIPS = isFIPS }
        changed.isFIPS = !isFIPS
        do {
            _ = try await hub.update(changed, by: "test")
            #expect(phase == "Pending")
        } catch let error as StatusError {
            #expect(phase == "Running" && error.message.contains("must remain \(isFIPS)"))
        }
    }

    @Test(
        "With spec.fips, SSH keys have a type that sshd accepts, whatever their comment",
        arguments: [("ssh-rsa", true), ("ecdsa-sha2-nistp256", true), ("ssh-ed25519", false), ("ssh-dss", false)])
    func fipsLimitsKeys(type: String, isAccepted: Bool) async throws {
        var key: [UInt8] = [0, 0, 0, UInt8(type.utf8.count)]
        key += Array(type.utf8) + [UInt8](repeating: 1, count: 36)
        let line = "\(type) \(Base64.encode(key)) replaces ssh-ed25519"
        do {
            _ = try await cluster {
                $0.isFIPS = true
                $0.sshAuthorizedKeys = [line]
            }
            #expect(isAccepted)
        } catch let error as StatusError {
            #expect(!isAccepted && error.message.contains("must be ECDSA or RSA"))
        }
    }
}
