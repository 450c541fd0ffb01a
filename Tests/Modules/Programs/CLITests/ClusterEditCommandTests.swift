import CorbelAPI
import KubeClient
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel cluster create, add-host, remove-host and replace-host")
struct ClusterEditCommandTests {
    private func withProfile(_ body: @escaping @Sendable (TestHub) async throws -> Void) async throws {
        try await TestHub.run { hub in
            try #require(try await hub.corbel("apply", "-f", "-", input: Samples.profile()).code == 0)
            try await body(hub)
        }
    }

    private static func pools(_ hub: TestHub) async throws -> [[String]] {
        try await hub.client.list(EdgeCluster.self, namespace: "default").flatMap(\.pools).map { [$0.name] + $0.hosts }
    }

    @Test("A cluster is planned and created without YAML, and its hosts are changed with one command each")
    func createsAndChanges() async throws {
        try await withProfile { hub in
            func run(_ line: String) async throws -> CommandLineRun {
                try await CommandLineRun(line.split(separator: " ").map(String.init) + ["--no-wait"], in: hub.directory)
            }
            let misspelt = "cluster create shop --hosts a,b,c,d --endpoint 192.0.2.10"
            #expect(try await run(misspelt).progress.contains("d is not registered"))
            let create = misspelt + " --allow-unregistered"
            let printed = try await run(create + " --print").results
            #expect(try await hub.corbel("plan", "-f", "-", input: printed).code == 2, "\(printed)")
            #expect(try await run(create + " --dry-run").results.contains("Repave"))
            #expect(try await Self.pools(hub).isEmpty)

            let created = try await run(create)
            #expect(created.code == 0 && created.progress.contains("Repave"), "\(created)")
            #expect(try await Self.pools(hub) == [["control-plane", "a", "b", "c"], ["workers", "d"]])
            #expect(try await run(create).progress.contains("has a cluster shop already"))

            #expect(try await run("cluster add-host shop e --allow-unregistered").code == 0)
            #expect(try await run("cluster remove-host shop d").progress.contains("pass --yes"))
            #expect(try await run("cluster remove-host shop d --yes").code == 0)
            let replace = "cluster replace-host shop b --with f --yes"
            #expect(try await run(replace).progress.contains("f is not registered"))
            _ = try await hub.client.create(EdgeHost(namespace: "default", name: "f"), by: "test")
            #expect(try await run(replace).code == 0)
            let without = try await run("cluster remove-host shop e --print").results
            #expect(try await run("cluster remove-host shop a --yes").progress.contains("cluster replace-host shop a"))
            #expect(try await Self.pools(hub) == [["control-plane", "a", "f", "c"], ["workers", "e"]])

            let applied = try await hub.corbel("apply", "-f", "-", "--no-wait", input: without)
            #expect(applied.code == 0, "\(applied)")
            #expect(try await Self.pools(hub) == [["control-plane", "a", "f", "c"], ["workers"]])
        }
    }

    @Test("Profiles are added with their variables, and removed with them")
    func changesProfiles() async throws {
        try await withProfile { hub in
            func cluster() async throws -> EdgeCluster {
                try #require(try await hub.client.find(EdgeCluster.self, namespace: "default", name: "shop"))
            }
            try #require(try await hub.corbel("apply", "-f", "-", input: Self.addOn).code == 0)
            let early = try await hub.run("cluster create shop --hosts a --allow-unregistered --timeout 20s")
            try #require(early.code == 0 && early.progress.contains("these hosts register: a"), "\(early)")
            #expect(try await hub.run("cluster add-profile shop tills --no-wait").code == 1, "lanes is required")
            #expect(try await hub.run("cluster add-profile shop tills --set lanes=4 --no-wait").code == 0)
            #expect(try await cluster().profiles.map(\.name) == ["base", "tills"])
            #expect(try await hub.run("cluster remove-profile shop till --yes").progress.contains("are base, tills"))
            #expect(try await hub.run("cluster remove-profile shop tills --yes --no-wait").code == 0)
            #expect(try await cluster().profiles.count == 1)
            #expect(try await cluster().variables.isEmpty)
        }
    }

    @Test("A template has a cluster's profiles, pools and policies, but not what belongs to its site")
    func createsFromTemplate() async throws {
        try await withProfile { hub in
            try #require(try await hub.corbel("apply", "-f", "-", input: Self.addOn).code == 0)
            let create = "cluster create --allow-unregistered --no-wait "
            let model = "shop --hosts a,b,c,d --endpoint 192.0.2.10 --profile base --profile tills --set lanes=4"
            try #require(try await hub.run(create + model + " --label kind=shop --pod-cidr 10.9.0.0/16").code == 0)
            let made = try await hub.run("template create shops --from shop")
            #expect(made.code == 0 && made.progress.contains("sets these variables: lanes"), "\(made)")

            let next = create + "next --template shops --hosts "
            #expect(try await hub.run(next + "e,f --set lanes=1").progress.contains("at least 3 hosts, not 2"))
            #expect(try await hub.run(next + "e,f,g --set lanes=1").progress.contains("--endpoint"))
            #expect(try await hub.run(next + "e,f,g --endpoint 192.0.2.20").code == 1, "lanes is required")
            #expect(try await hub.run(next + "e,f,g,h,i --endpoint 192.0.2.20 --set lanes=1").code == 0)
            let cluster = try #require(try await hub.client.find(EdgeCluster.self, namespace: "default", name: "next"))
            #expect(cluster.pools.map(\.hosts) == [["e", "f", "g"], ["h", "i"]])
            #expect(cluster.labels == ["kind": "shop", ClusterTemplate.label: "shops"])
            #expect(cluster.profiles.count == 2 && cluster.network?.podCIDR == "10.9.0.0/16")
        }
    }

    @Test(
        "A template is refused for what no cluster could have, at the template's own field",
        arguments: [
            ("pools: [{name: cp, role: control-plane, replicas: 2}]", "spec.cluster.pools[0].replicas"),
            ("pools: [{name: cp, role: control-plane, hosts: [a]}]", "names no hosts"),
            ("pools: [{name: cp, role: control-plane}, {name: w, role: worker}]", "only one pool"),
            ("pools: [{name: cp, role: control-plane}], bakup: {}", "spec.cluster.bakup"),
            ("pools: [{name: cp, role: control-plane}], paused: true", "spec.cluster.paused"),
            ("pools: [{name: cp, role: control-plane}], network: {podCIDR: x}", "spec.cluster.network.podCIDR"),
        ])
    func refusesTemplate(fields: String, message: String) async throws {
        try await TestHub.run { hub in
            let text = """
                {apiVersion: corbel.dev/v1alpha1, kind: ClusterTemplate, metadata: {name: t},
                  spec: {cluster: {profiles: [{name: base, version: 1.0.0}], \(fields)}}}
                """
            let run = try await hub.corbel("apply", "-f", "-", input: text)
            #expect(run.code == 1 && run.progress.contains(message), "\(run)")
        }
    }

    private static let addOn = """
        apiVersion: corbel.dev/v1alpha1
        kind: ClusterProfile
        metadata: {name: tills}
        spec:
          type: add-on
          version: 1.0.0
          variables: [{name: lanes, format: number, required: true}]
          layers:
            - name: tills
              type: addon
              manifests:
                - name: settings
                  content: |
                    {apiVersion: v1, kind: ConfigMap, metadata: {name: tills, namespace: default},
                      data: {lanes: "n{{ .corbel.var.lanes }}"}}
        """

    @Test(
        "A mistake creates nothing",
        arguments: [
            ("--hosts a --endpoint 192.0.2.300", "192.0.2.300"), ("--hosts a --profile bsae", "no profile"),
            ("--hosts a --set lanes=2", "lanes"), ("--hosts a,a", "a"), ("--hosts a --pod-cidr 10.0.0.0", "podCIDR"),
        ])
    func refusesMistakes(options: String, message: String) async throws {
        try await withProfile { hub in
            let words = "cluster create shop --no-wait --allow-unregistered \(options)".split(separator: " ").map(
                String.init)
            let run = try await CommandLineRun(words, in: hub.directory)
            #expect(run.code == 1 && (run.progress + run.results).contains(message), "\(run)")
            #expect(try await Self.pools(hub).isEmpty)
        }
    }

    @Test("Kinds have their everyday names, a mistyped project is reported, and the shell completes names")
    func findsObjects() async throws {
        try await withProfile { hub in
            let listed = try await hub.corbel("get", "profiles")
            #expect(listed.results.contains("base"))
            #expect(try await hub.corbel("describe", "profile", "base").results.contains("Events: none"))
            #expect(try await hub.corbel("get", "packs", "-n", "berlni").progress.contains("no project berlni"))
            let words = ["corbel", "get", "--kubeconfig", "\(hub.directory)/admin.kubeconfig", "profiles", ""]
            #expect(await CommandContext.process.objects(of: "profiles", selectedBy: words).map(\.name) == ["base"])
        }
    }
}
