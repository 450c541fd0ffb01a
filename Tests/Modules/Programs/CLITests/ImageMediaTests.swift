import Bundles
import CorbelAPI
import Reports
import TestSupport
import Testing

@testable import CLI

@Suite("corbel image user-data, iso and disk")
struct ImageMediaTests {
    private func run(_ command: String, input: String) async throws -> CommandLineRun {
        let words = ["image"] + command.split(separator: " ").map { String($0) }
        return try await ScratchDirectory.with { try await CommandLineRun(words, in: $0, input: input) }
    }

    @Test("The problems of all parts of user data are listed at once, one on each line")
    func listsProblems() async throws {
        let input = "{corbel: {hub: {tokn: hunter2}}, install: {powerof: true}, runcmd: hunter2}"
        let expected = """
            error: standard input is invalid:
                corbel.hub.tokn: Unsupported value: unknown key; did you mean token?
                install.powerof: Unsupported value: unknown key; did you mean poweroff?
                runcmd: Invalid value: must be a list
            hint: see docs/reference/user-data.md for the keys

            """
        let result = try await run("user-data - --out site.iso", input: input)
        #expect(result.code == 1 && result.progress == expected, "\(result.progress)")
    }

    @Test("An installer that everyone in the project can download has no secrets")
    func refusesToPushSecrets() async throws {
        let input = "{install: {poweroff: true}, corbel: {hub: {token: abcdef.0123456789abcdef}}}"
        let result = try await run("iso --os-image none.img --user-data - --out a.iso --push", input: input)
        #expect(result.code == 1 && result.progress.contains("move corbel to the sites'"), "\(result.progress)")
    }

    @Test(
        "A mistake is reported before the system is read",
        arguments: [
            ("--out a.raw --size 25", "{}", "pass --size 26 or more"),
            ("--out a.qcow2", "{}", "add --format qcow2"),
            ("--out a.raw", "echo hunter2", "must be a cloud-config"),
            ("--out a.raw --size 2", "corbel: {hub: {token: hunter2}}", "no hub will accept it"),
        ])
    func reportsMistakes(options: String, input: String, message: String) async throws {
        let result = try await run("disk --os-image none.img --user-data - \(options)", input: input)
        #expect(result.code == 1 && result.progress.contains(message), "\(result.progress)")
        #expect(!result.progress.contains("hunter2"))
    }

    @Test(
        "A definition needs neither hosts nor an endpoint, but has to match the schemas",
        arguments: [
            ("main", "other", ""), ("taints", "tains", "did you mean taints?"),
            ("control-plane", "boss", "spec.pools[0].role"), ("v1alpha1", "v9", "apiVersion"),
            ("'4711'", "4711", "Secret till: stringData"),
        ])
    func checksDefinition(text: String, replacement: String, problem: String) async throws {
        let definition = """
            apiVersion: corbel.dev/v1alpha1
            kind: EdgeCluster
            metadata: {name: shop}
            spec:
              profiles: [{name: shop, version: 1.0.0}]
              network: {podCIDR: 10.244.0.0/16}
              pools: [{name: main, role: control-plane, hosts: [], taints: []}]
            ---
            {apiVersion: v1, kind: Secret, metadata: {name: till}, stringData: {pin: '4711'}}
            """
        let input: String = definition.replacing(text, with: replacement)
        let result = try await ScratchDirectory.with {
            try await CommandLineRun(["cluster", "definition", "-"], in: $0, input: input)
        }
        #expect((result.code == 0) == problem.isEmpty, "\(result.progress)")
        #expect(problem.isEmpty || result.progress.contains(problem), "\(result.progress)")
        #expect(!result.progress.contains("4711"))
    }

    @Test(
        "A definition must fit the profiles of its bundle",
        arguments: [
            ("2.0.0", ["lanes": 2], "2.0.0"), ("1.0.0", ["lanes": "two"], "number"),
            ("1.0.0", ["lanes": 2, "lane": 2], "they declare lanes"), ("1.0.0", [:], ""), ("1.0.0", ["lanes": 2], ""),
        ] as [(JSONValue, JSONValue, String)])
    func checksDefinitionAgainstBundle(version: JSONValue, variables: JSONValue, problem: String) throws {
        let layers: [JSONValue] = ["os", "k8s", "cni"].map { (type: String) in
            [
                "name": .string(type), "type": .string(type),
                "pack": ["name": .string("edge-\(type)"), "version": "1.33.4"],
            ]
        }
        var profile = ClusterProfile(namespace: "", name: "shop")
        profile.spec = [
            "type": "infra", "version": "1.0.0", "layers": .array(layers),
            "variables": [["name": "lanes", "format": "number", "required": true]],
        ]
        var cluster = EdgeCluster(namespace: "", name: "shop")
        cluster.spec = ["profiles": [["name": "shop", "version": version]], "variables": variables]
        let packs = ["os", "k8s", "cni"].map { type in
            var pack = Pack(namespace: "", name: "edge-\(type)-1.33.4")
            let values = """
                cluster: '{{ .corbel.system.cluster.uid }} {{ .corbel.system.cluster.kubevip }}'
                options: {system.uri: 'corbel/os:1@sha256:\(String(repeating: "a", count: 64))'}
                """
            pack.spec = [
                "name": .string("edge-\(type)"), "version": "1.33.4", "layer": .string(type),
            ]
            if type == "os" { pack.values = values }
            return pack
        }
        var message = ""
        do {
            try BundleContents(packs: packs, profiles: [profile], platforms: []).check(definition: [
                "cluster": cluster.json
            ])
        } catch let error as UserFacingError {
            message = error.message
        }
        #expect(problem.isEmpty ? message.isEmpty : message.contains(problem), "\(message)")
    }
}
