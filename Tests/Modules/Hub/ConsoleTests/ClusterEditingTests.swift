import APIServer
import CorbelAPI
import Effects
import PKI
import ResourceClient
import TestSupport
import Testing
import WebUI

@testable import Console

@Suite("Creating and changing clusters")
struct ClusterEditingTests {
    private static let site = "/clusters/default/site"
    private static let password = "correct-horse"

    /// Resolves every cluster to the same content, unless it has the variable `replicas` set to 13.
    private struct FakePlanner: RequestHandler {
        func handle(_ request: APIRequest) async -> APIResponse {
            let cluster = EdgeCluster(json: (try? JSONValue(parsing: request.body))?["cluster"] ?? [:])
            var response: JSONValue = ["spec": ["clusterName": .string(cluster.name)]]
            if cluster.variables["replicas"] == 13 { response = ["problems": ["the chart refuses 13 replicas"]] }
            return .document(.init(body: response.encoded))
        }
    }

    /// Signs each request for a certificate before it is read.
    private struct FakeSite: RequestHandler {
        let api: APIServer

        func handle(_ request: APIRequest) async -> APIResponse {
            if request.method == "GET" { await #expect(throws: Never.self) { try await sign() } }
            return await api.handle(request)
        }

        private func sign() async throws {
            let (client, now, random) = (api.client(as: TestConsole.admin), ManualClock.start, CountedRandom())
            let ca = try CertificateAuthority.selfSigned(commonName: "site", now: now, random: random)
            for var request in try await client.list(CertificateSigningRequest.self) {
                let csr = try SigningRequest(pem: PEM(bytes: request.request))
                #expect(csr.claimedSubject == CertificateSubject(commonName: "ada", organizations: ["corbel:viewers"]))
                let profile = CertificateProfile(csr.claimedSubject, [.clientAuthentication])
                request.certificate = try ca.sign(csr, as: profile, now: now, validity: .seconds(3600), random: random)
                    .bytes
                _ = try await client.updateStatus(request, by: "test")
            }
        }
    }

    /// Returns a console with two versions of the profile `infra`, an add-on, the cluster `site` and two free hosts.
    private func makeConsole() async throws -> TestConsole {
        let console = try await TestConsole(handlers: {
            ["/plan/": FakePlanner(), "/apis/certificates.k8s.io/": FakeSite(api: $0)]
        })
        let replicas: JSONValue = ["name": "replicas", "format": "number", "default": 2]
        let token: JSONValue = ["name": "token", "sensitive": true, "required": true]
        try await console.put(profile("infra", "1.0.0", type: "infra", [replicas]))
        try await console.put(profile("infra", "2.0.0", type: "infra", []))
        try await console.put(profile("shop", "1.0.0", type: "add-on", [token]))
        var cluster = Samples.cluster("site", ["owner": "Site"])
        cluster.variables = ["replicas": 3]
        cluster.json["status", "site"] = ["endpoints": ["192.0.2.1:6443"], "caBundle": "a bundle"]
        try await console.put(cluster)
        for host in [Samples.host("site-a", of: "site"), Samples.host("free-1"), Samples.host("free-2")] {
            try await console.put(host)
        }
        return console
    }

    private func profile(_ name: String, _ version: String, type: String, _ variables: JSONValue) -> ClusterProfile {
        var profile = ClusterProfile(namespace: "default", name: "\(name)-\(version)")
        profile.spec = [
            "profileName": .string(name), "version": .string(version), "type": .string(type), "variables": variables,
            "layers": [["name": .string(name), "type": "addon"]],
        ]
        return profile
    }

    /// Opens a form and submits one step after another, each with the hidden fields of the last response.
    private func submit(
        _ steps: [[String: String]], to path: String, after first: Reply? = nil, in console: TestConsole
    ) async -> Reply {
        var reply = if let first { first } else { await console.get(path) }
        for fields in steps { reply = await console.post(path, reply.hiddenFields.merging(fields) { $1 }) }
        return reply
    }

    private func stored(_ name: String, in console: TestConsole) async throws -> EdgeCluster? {
        try await console.client.find(EdgeCluster.self, namespace: "default", name: name)
    }

    @Test("A provider's form has only its own settings, and makes pools of machines")
    func createsMachines() async throws {
        let (console, path) = (try await makeConsole(), "/clusters/new?project=default")
        let first = ["profiles.name": "north", "profiles.base": "infra-2.0.0", "profiles.provider": "AWS"]
        let form = await submit([first, [:]], to: path, in: console)
        #expect(form.text.contains("hosts.region") && !form.text.contains("hosts.cpus"))
        let machines = [
            "hosts.region": "eu-west-1", "hosts.credentials": "aws", "hosts.image": "ami-1", "hosts.diskGiB": "120",
            "hosts.network": "subnet-1", "hosts.instanceType": "m5.large", "hosts.control-plane-count": "1",
            "hosts.worker-limit": "4", "hosts.replace": "yes",
        ]
        let network = ["network.pods": "10.1.0.0/16", "network.services": "10.2.0.0/16"]
        let yaml = await submit([machines, network, ["_button": "show-yaml"]], to: path, after: form, in: console)
        for line in ["provider: AWS", "diskGiB: 120", "maxReplicas: 4", "replaceFailedHosts: true"] {
            #expect(yaml.text.contains(line))
        }
    }

    @Test("Creation keeps what was typed, applies nothing before the plan, and puts sensitive values into a Secret")
    func createsCluster() async throws {
        let (console, path) = (try await makeConsole(), "/clusters/new?project=default")
        let profiles = ["profiles.name": "north", "profiles.base": "infra-1.0.0", "profiles.add-on.shop": "shop-1.0.0"]
        let invalid = ["variables.replicas": "many", "variables.token": Self.password]
        var reply = await submit([profiles, invalid], to: path, in: console)
        #expect(reply.text.contains("must be a number") && reply.text.contains("value=\"many\""))

        reply = await submit([["variables.replicas": "5"]], to: path, after: reply, in: console)
        #expect(reply.main.contains("free-2") && !reply.main.contains("site-a"))
        let network = ["network.pods": "10.1.0.0/16", "network.services": "10.2.0.0/16", "network.host": "192.0.2.9"]
        let hosts = ["hosts.control-plane": "free-1", "hosts.workers": "free-2"]
        let plan = await submit([hosts, network], to: path, after: reply, in: console)
        let back = await submit([["_button": "back"]], to: path, after: plan, in: console)
        #expect(back.text.contains("name=\"network.pods\"") && back.text.contains("value=\"10.1.0.0/16\""))
        let yaml = await submit([["_button": "show-yaml"]], to: path, after: plan, in: console)
        #expect(yaml.text.contains("kind: EdgeCluster") && yaml.text.ranges(of: Self.password).count == 1)
        #expect(try await stored("north", in: console) == nil)

        #expect(await submit([[:]], to: path, after: plan, in: console).location == "/clusters/default/north")
        let cluster = try #require(try await stored("north", in: console))
        #expect(cluster.variables == ["replicas": 5] && cluster.pools.map { $0.hosts } == [["free-1"], ["free-2"]])
        #expect(cluster.network?.controlPlaneEndpoint?.host == "192.0.2.9")
        let name = try #require(cluster.variableSecretNames.first)
        let secret = try #require(try await console.client.find(Secret.self, namespace: "default", name: name))
        #expect(secret.encodedData == ["token": Base64.encode(Array(Self.password.utf8))])
        #expect(secret.ownerReferences.map(\.uid) == [cluster.uid])
        for page in ["variables", "variables/edit"] {
            let text = await console.get("/clusters/default/north/\(page)").text
            #expect(text.contains("token") && !text.contains(Self.password))
        }
    }

    @Test(
        "A change of the pools shows who joins and leaves, and is applied only then",
        arguments: [
            ("cp/add", ["hosts.selected": "free-1"], ["Joins"], [["site-a"], ["free-1"]]),
            ("cp/replace/site-a", ["hosts.selected": "free-2"], ["Joins", "Leaves"], [["free-2"]]),
            ("cp/remove?host=site-a", ["hosts.selected": "site-a"], ["Leaves"], [[]]),
            ("new", ["hosts.selected": "free-1", "hosts.pool": "edge"], ["Joins"], [["site-a"], ["free-1"]]),
        ] as [(String, [String: String], [String], [[String]])])
    func changesPools(_ page: String, _ fields: [String: String], _ changes: [String], _ hosts: [[String]]) async throws
    {
        let (console, path) = (try await makeConsole(), "\(Self.site)/pools/\(page)")
        let plan = await submit([fields], to: path, in: console)
        #expect(["Joins", "Leaves"].filter { plan.main.contains($0) } == changes)
        #expect(try await stored("site", in: console)?.pools.map { $0.hosts } == [["site-a"]])
        #expect(await submit([[:]], to: path, after: plan, in: console).location == "\(Self.site)/pools")
        #expect(try await stored("site", in: console)?.pools.map { $0.hosts } == hosts)
    }

    @Test("A refused change cannot be applied, and an error of the API leads back to its step")
    func showsRefusals() async throws {
        let console = try await makeConsole()
        let refused = await submit([["variables.replicas": "13"], [:]], to: "\(Self.site)/variables/edit", in: console)
        #expect(refused.text.contains("the chart refuses 13 replicas"))
        #expect(try await stored("site", in: console)?.variables == ["replicas": 3])

        let fields = ["hosts.selected": "free-1", "hosts.pool": "No Label"]
        let invalid = await submit([fields], to: "\(Self.site)/pools/new", in: console)
        #expect(invalid.text.contains("spec.pools[1].name") && invalid.hiddenFields["_step"] == "0")
    }

    @Test("Another version of a profile drops the values of the variables that it no longer declares")
    func changesProfiles() async throws {
        let console = try await makeConsole()
        _ = await submit([["profiles.base": "infra-2.0.0"], [:], [:]], to: "\(Self.site)/layers/edit", in: console)
        let cluster = try #require(try await stored("site", in: console))
        #expect(cluster.profiles.map { "\($0.name) \($0.version)" } == ["infra 2.0.0"] && cluster.variables.isEmpty)
    }

    @Test("A cluster can follow the newest version with automatic approval, and be pinned to that version again")
    func followsLatest() async throws {
        let console = try await makeConsole()
        for (base, version, approval) in [("infra:latest", "latest", "Automatic"), ("infra-2.0.0", "2.0.0", "Manual")] {
            let fields = ["profiles.base": base, "profiles.approval": approval]
            _ = await submit([fields, [:], [:]], to: "\(Self.site)/layers/edit", in: console)
            let cluster = try #require(try await stored("site", in: console))
            #expect(cluster.profiles.map { $0.version } == [version])
            #expect(cluster.updatePolicy.approval.rawValue == approval)
        }
    }

    @Test("A plan is not applied after somebody else has changed the cluster, and nothing typed is lost")
    func detectsConflicts() async throws {
        let (console, path) = (try await makeConsole(), "\(Self.site)/variables/edit")
        let plan = await submit([["variables.replicas": "4"]], to: path, in: console)
        let key = EdgeCluster.key(namespace: "default", name: "site")
        _ = try await console.client.amend(key, by: "other") { _ in ["spec": ["airGapped": true]] }
        let conflict = await submit([[:]], to: path, after: plan, in: console)
        #expect(conflict.status == 409)
        #expect(try await stored("site", in: console)?.variables == ["replicas": 3])
        _ = await submit([[:]], to: path, after: conflict, in: console)
        let cluster = try #require(try await stored("site", in: console))
        #expect(cluster.variables == ["replicas": 4] && cluster.isAirGapped)
    }

    @Test("A kubeconfig is downloaded with its key, and the hub keeps nothing of it")
    func downloadsKubeconfig() async throws {
        let console = try await makeConsole()
        let reply = await console.post("\(Self.site)/kubeconfig", ["role": "view", "hours": "1"])
        #expect(reply.text.contains("client-key-data") && reply.text.contains("https://192.0.2.1:6443"))
        #expect(reply.fields["content-disposition"]?.contains("site.kubeconfig") == true)
        #expect(try await console.client.list(CertificateSigningRequest.self).isEmpty)
    }
}
