import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import KubeClient
import ResourceClient
import TestKubernetes
import TestSupport
import Testing

/// Common mistakes, all sent to one server. `corbel` and kubectl name the location, and nothing is written.
@Suite("Bad input", .timeLimit(.minutes(4)))
struct BadInputTests {
    struct Mistake: Sendable {
        var text: String
        var corbel: [String]
        /// `nil` if kubectl drops the mistake before it reaches the server.
        var kubectl: [String]?
    }

    private static let mistakes = [
        Mistake(text: "kind: [\n", corbel: ["input.yaml:2:1"], kubectl: ["line 1"]),
        Mistake(text: "{\"kind\": \"EdgeHost\",, }", corbel: ["input.yaml:1:21"], kubectl: ["error"]),
        Mistake(
            text: host("spec: {nonsense: 1}"), corbel: ["EdgeHost x", ".spec.nonsense: field not declared in schema"],
            kubectl: ["unknown field \"spec.nonsense\""]),
        Mistake(
            text: host("spec: {approved: \"yes\"}"), corbel: ["spec.approved", "\"yes\"", "boolean"],
            kubectl: ["spec.approved", "\"yes\"", "boolean"]),
        Mistake(
            text: host("spec: {approved: true, approved: false}"),
            corbel: ["input.yaml", "duplicate field \"approved\""],
            kubectl: nil),
        Mistake(
            text: "apiVersion: corbel.dev/v1alpha1\nkind: EdgeHost\nmetadata: {name: No_Name}\n",
            corbel: ["metadata.name", "\"No_Name\"", "lower case"],
            kubectl: ["metadata.name", "No_Name", "lower case"]),
        Mistake(
            text: "kind: EdgeHost\nmetadata: {name: x}\n", corbel: ["apiVersion: is required"],
            kubectl: ["apiVersion"]),
        Mistake(
            text: "apiVersion: corbel.dev/v1alpha1\nkind: EdgeHots\nmetadata: {name: x}\n",
            corbel: ["EdgeHots", "did you mean edgehosts?"], kubectl: ["no matches for kind \"EdgeHots\""]),
        Mistake(
            text: cluster(label: "tier: \"two words\""), corbel: ["spec.pools[0].labels[tier]", "\"two words\""],
            kubectl: ["spec.pools[0].labels[tier]", "\"two words\""]),
        Mistake(
            text: cluster(label: "node-role.kubernetes.io/till: \"\""),
            corbel: ["spec.pools[0].labels", "a kubelet cannot"],
            kubectl: ["spec.pools[0].labels", "a kubelet cannot"]),
        Mistake(text: "only words\n", corbel: ["must be an object"], kubectl: ["error"]),
        Mistake(text: "", corbel: ["no objects"], kubectl: ["no objects"]),
    ]

    private static func cluster(label: String) -> String {
        "apiVersion: corbel.dev/v1alpha1\nkind: EdgeCluster\nmetadata: {name: x, namespace: default}\n"
            + "spec: {profiles: [{name: p, version: 1.0.0}], "
            + "pools: [{name: m, role: control-plane, hosts: [a], labels: {\(label)}}]}\n"
    }

    private static func host(_ spec: String) -> String {
        "apiVersion: corbel.dev/v1alpha1\nkind: EdgeHost\nmetadata: {name: x, namespace: default}\n\(spec)\n"
    }

    @Test("Mistakes in a file are reported with their location by corbel and kubectl, and nothing is written")
    func reportsMistakesInFiles() async throws {
        try await withServer { directory, kubeconfig, server in
            let file = ["-f", "input.yaml", "--kubeconfig", kubeconfig]
            for mistake in Self.mistakes {
                try await LinuxFiles().writeDurably(directory + "/input.yaml", Array(mistake.text.utf8), mode: 0o600)
                for command in ["apply", "plan"] {
                    let result = try await Corbel.run([command] + file, in: directory)
                    expect(result, ["error: "] + mistake.corbel, about: mistake.text)
                }
                guard let parts = mistake.kubectl else { continue }
                let kubectl = Command(
                    try Kubectl.path, ["apply"] + file, workingDirectory: directory, timeout: .seconds(60))
                let result = Corbel.CommandOutput(try await SubprocessRunner().run(kubectl))
                expect(result, parts, about: mistake.text)
            }
            #expect(try await server.client().list(EdgeHost.self) == [])
        }
    }

    @Test("Mistakes in arguments are reported with the argument")
    func reportsMistakesInArguments() async throws {
        try await withServer { directory, kubeconfig, _ in
            let files = LinuxFiles()
            try await files.writeDurably(directory + "/plan.json", Array("{\"kind\": ".utf8), mode: 0o600)
            try await files.writeDurably(directory + "/other.json", Array("{\"kind\": \"List\"}".utf8), mode: 0o600)
            let long = Self.host("metadata: {annotations: {long: \"\(String(repeating: "x", count: 17 << 20))\"}}")
            try await files.writeDurably(directory + "/long.yaml", Array(long.utf8), mode: 0o600)
            let cases: [([String], [String])] = [
                (["plan", "input.yaml"], ["\"input.yaml\"", "corbel plan -f input.yaml"]),
                (["cluster", "check", "nowhere"], ["no cluster \"nowhere\"", "default"]),
                (["cluster", "check", "--pre", "nowhere"], ["no cluster \"nowhere\""]),
                (["apply", "--plan", "plan.json"], ["plan.json"]),
                (["apply", "--plan", "other.json"], ["other.json"]),
                (["apply", "-f", "missing.yaml"], ["missing.yaml: no such file"]),
                (["apply", "-f", "long.yaml"], ["long.yaml", "\(16 << 20)"]),
                (["get", "edgehots"], ["edgehots", "did you mean edgehosts?"]),
            ]
            for (arguments, parts) in cases {
                let result = try await Corbel.run(arguments + ["--kubeconfig", kubeconfig], in: directory)
                expect(result, ["error: "] + parts, about: arguments.joined(separator: " "))
            }
        }
    }

    /// Runs `body` with a server of its own, which is stopped afterwards.
    private func withServer(
        _ body: @escaping @Sendable (_ directory: String, _ kubeconfig: String, ServeProcess) async throws -> Void
    ) async throws {
        try await ScratchDirectory.with { directory in
            let ended = try await ServeProcess.run(in: directory + "/data") { server in
                try await body(directory, server.dataDirectory + "/admin.kubeconfig", server)
                server.send(SIGTERM)
            }
            #expect(ended.termination == .exited(0), "\(Corbel.CommandOutput(ended).errors)")
        }
    }

    private func expect(_ result: Corbel.CommandOutput, _ parts: [String], about input: String) {
        #expect(result.termination == .exited(1), "\(input): \(result)")
        for part in parts { #expect(result.errors.contains(part), "\(part) in: \(result.errors)") }
    }

    @Test("The error for an invalid or missing kubeconfig names the file", arguments: ["garbage", nil])
    func reportsInvalidKubeconfig(content: String?) async throws {
        try await ScratchDirectory.with { directory in
            if let content {
                try await LinuxFiles().writeDurably(directory + "/config", Array(content.utf8), mode: 0o600)
            }
            let result = try await Corbel.run(
                ["get", "edgehosts", "--kubeconfig", directory + "/config"], in: directory)
            #expect(result.termination == .exited(1))
            #expect(
                result.errors.hasPrefix("error: ") && result.errors.contains(directory + "/config"),
                "\(result.errors)")
        }
    }
}
