import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import Reports
import ResourceClient
import TestKubernetes
import TestSupport
import Testing
import YAML

@testable import Planning

@Suite("Every client gets the same verdict")
struct VerdictTests {
    struct Change: Sendable, CustomTestStringConvertible {
        var spec: JSONValue
        var isRefused: Bool
        /// A part of the error or of the warning.
        var text: String

        var testDescription: String { text }
    }

    private static func values(_ text: String) -> JSONValue {
        ["profiles": [["name": "base", "version": "1.0.0", "layers": [["name": "k8s", "values": .string(text)]]]]]
    }

    static let changes = [
        Change(spec: ["variables": ["replicaz": 2]], isRefused: true, text: "no profile of the cluster declares"),
        Change(spec: values("a: '{{ .corbel.var.zone }}'"), isRefused: true, text: "declares no variable zone"),
        Change(spec: ["network": ["podCIDR": "127.0.0.0/16"]], isRefused: true, text: "the loopback addresses"),
        Change(spec: ["profiles": [["name": "later", "version": "1.0.0"]]], isRefused: false, text: "later"),
        Change(spec: ["userDataFrom": ["name": "absent-users"]], isRefused: false, text: "absent-users"),
    ]

    private func kubectl(_ words: [String], _ input: String, _ hub: TestHub) async throws -> (Bool, String) {
        let arguments = ["--kubeconfig", hub.directory + "/admin.kubeconfig", "--cache-dir", hub.directory + "/cache"]
        let result = try await SubprocessRunner().run(
            Command(Kubectl.path, arguments + words + ["-f", "-"], input: Array(input.utf8), timeout: .seconds(120)))
        return (!result.isSuccess, String(repairing: result.errorOutput))
    }

    /// Plans as the console does before it lets a user confirm an edit.
    private func review(_ cluster: EdgeCluster, _ hub: TestHub) async throws -> String {
        do {
            let draft = try await PlanDraft(
                edit: ClusterEdit(creating: cluster), client: hub.client, planning: hub.planning(),
                images: ImageCatalog(registry: hub.registry), now: SystemClock().now)
            return draft.report.failed.map(\.failure.message).joined()
        } catch {
            return "\(error)"
        }
    }

    @Test("kubectl, Terraform's server-side apply, corbel and the console's review agree", arguments: changes)
    func agrees(change: Change) async throws {
        try await TestHub.run { hub in
            _ = try await hub.corbel("apply", "-f", "-", input: Samples.profile())
            var cluster = EdgeCluster(Unstructured(json: try JSONValue(yaml: Samples.cluster)))
            cluster.namespace = "default"
            for (key, value) in change.spec.objectValue ?? [:] { cluster.spec[key] = value }
            let input = cluster.json.encodedText
            let dryRun = try await hub.corbel("apply", "--dry-run", "-f", "-", input: input)
            #expect(try await review(cluster, hub).contains(change.text))
            let results = [
                (dryRun.code == 1, dryRun.progress),
                try await kubectl(["create", "--dry-run=server"], input, hub),
                try await kubectl(["apply", "--server-side", "--field-manager=Terraform"], input, hub),
            ]
            for (isRefused, text) in results {
                #expect(isRefused == change.isRefused && text.contains(change.text), "\(text)")
            }
            #expect(try await hub.client.exists(cluster.key) != change.isRefused)
        }
    }

    @Test("A profile that breaks a cluster is a warning, and that cluster can still be changed and corrected")
    func ratchets() async throws {
        try await TestHub.run { hub in
            _ = try await hub.corbel(
                "apply", "--no-wait", "-f", "-", input: Samples.profile() + "\n---\n" + Samples.cluster)
            let profile = Samples.profile() + "\n  variables: [{name: zone, required: true}]\n"
            let edits = [profile, Samples.cluster + "  backup: {keep: 3}\n"]
            for input in edits {
                let (isRefused, text) = try await kubectl(["apply", "--server-side", "--force-conflicts"], input, hub)
                #expect(!isRefused && text.contains("Warning: site cannot be planned"), "\(text)")
            }
            let corrected = Samples.cluster + "\n  variables: {zone: a}\n"
            let (isRefused, text) = try await kubectl(["apply", "--server-side", "--force-conflicts"], corrected, hub)
            #expect(!isRefused && !text.contains("cannot be planned"), "\(text)")
        }
    }
}
