import CorbelAPI
import KubeClient
import ResourceClient
import Testing

@Suite("What plan and apply refuse")
struct PlanRefusalTests {
    /// Returns the sample profile with an add-on profile that has one manifest, and a cluster of both.
    private static func input(manifest: JSONValue = ["data": ["a": "b"]], spec: String = "") -> String {
        var object: JSONValue = ["apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": "till"]]
        for field in manifest.objectValue ?? [:] { object[field.key] = field.value }
        let layer: JSONValue = [
            "name": "till", "type": "addon", "manifests": [["name": "till", "content": .string(object.encodedText)]],
        ]
        let profile: JSONValue = [
            "apiVersion": "corbel.dev/v1alpha1", "kind": "ClusterProfile", "metadata": ["name": "apps"],
            "spec": ["type": "add-on", "version": "1.0.0", "layers": [layer]],
        ]
        let cluster = Samples.cluster.replacing("1.0.0}]", with: "1.0.0}, {name: apps, version: 1.0.0}]")
        return [Samples.profile(), profile.encodedText + "\n", cluster + spec].joined(separator: "---\n")
    }

    private static func userData(_ text: String) -> String {
        input(spec: "  userDataFrom: {name: hosts}\n")
            + "---\n{apiVersion: v1, kind: Secret, metadata: {name: hosts}, stringData: {userData: '\(text)'}}\n"
    }

    static let refused: [(input: String, message: String)] = [
        (input(manifest: ["data": ["a": 1]]), "refuses ConfigMap default/till of the layer till: data.a"),
        (input(manifest: ["apiVersion": "batch/v1beta1", "kind": "CronJob"]), "use batch/v1"),
        (userData("{frobnicate: true}"), "the Secret hosts: userData.frobnicate"),
        (userData("#!/bin/sh"), "the Secret hosts: userData: must be cloud-config"),
    ]

    @Test("Both fail with the same message, and nothing is stored")
    func refusesBeforeApplying() async throws {
        try await TestHub.run { hub in
            for (input, message) in Self.refused {
                for command in ["plan", "apply"] {
                    let run = try await hub.corbel(command, "-f", "-", input: input)
                    #expect(run.code == 1 && (run.results + run.progress).contains(message), "\(command): \(run)")
                }
            }
            #expect(try await hub.client.list(ClusterProfile.self, namespace: "default").isEmpty)
        }
    }

    @Test("A missing container image blocks only an air-gapped cluster, and the plan says how objects were checked")
    func missingImage() async throws {
        let pod: JSONValue = ["kind": "Pod", "spec": ["containers": [["name": "a", "image": "example.com/till:1"]]]]
        try await TestHub.run { hub in
            for (spec, severity) in [("", "Warns"), ("  airGapped: true\n", "Blocks")] {
                let run = try await hub.corbel(
                    "plan", "-f", "-", "-o", "json", input: Self.input(manifest: pod, spec: spec))
                let plan = try #require(try run.json["clusters"]?.arrayValue?.first)
                let finding = plan["findings"]?.arrayValue?.first { $0["reason"] == "ContainerImageMissing" }
                #expect(run.code == 2 && finding?["severity"]?.stringValue == severity, "\(run)")
                #expect(plan["contentCheck", "offlineObjects"] == 1, "\(run)")
            }
            let input = Self.input(manifest: pod, spec: "  airGapped: true\n")
            let applied = try await hub.corbel("apply", "--no-wait", "-f", "-", input: input)
            #expect(
                applied.code == 0 && applied.progress.contains("is fixed: the hub's registry lacks"), "\(applied)")
            let again = try await hub.corbel("plan", "-f", "-", input: input)
            #expect("\(again)".contains("example.com/till:1"), "\(again)")
        }
    }
}
