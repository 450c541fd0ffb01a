import CorbelAPI
import Effects
import EffectsLinux
import Hub
import Testing

/// Stock kubectl against a hub over TLS.
@Suite("kubectl", .timeLimit(.minutes(5)))
struct KubectlTests {
    private static let host = """
        apiVersion: corbel.dev/v1alpha1
        kind: EdgeHost
        metadata:
          name: h1
        spec:
          approved: true
        """

    @Test("kubectl finds the resources and explains them")
    func discoversAndExplainsResources() async throws {
        try await RunningHub.with { hub in
            let resources = try await hub.kubectl("api-resources")
            for part in ["edgehosts", "eh", "corbel.dev/v1alpha1", "machines", "cluster.x-k8s.io/v1beta2", "leases"] {
                #expect(resources.contains(part), "\(part)")
            }
            let explanation = try await hub.kubectl("explain edgehost.spec.approved")
            #expect(
                explanation.contains("<boolean>")
                    && explanation.contains("Whether the host is approved to join clusters."))
            #expect(try await hub.kubectl("version").contains("+corbel-0.0.0"))
        }
    }

    @Test("kubectl creates built-in kinds, which it sends as protobuf")
    func createsBuiltInKinds() async throws {
        try await RunningHub.with { hub in
            try await hub.kubectl("create namespace edge")
            try await hub.kubectl("-n edge create configmap cm --from-literal=k=v")
            try await hub.kubectl("-n edge create secret generic s --from-literal=password=pw")
            #expect(try await hub.kubectl("-n edge get configmap cm -o jsonpath={.data.k}") == "v")
            #expect(try await hub.kubectl("-n edge get secret s -o jsonpath={.data.password}") == "cHc=")
            #expect(try await hub.kubectl("get namespaces").contains("Active"))
            try await hub.kubectl("delete namespace edge --timeout=60s")
            #expect(try await hub.kubectl("get namespace edge", expecting: 1).contains("not found"))
        }
    }

    @Test("kubectl applies on the client and the server side, shows differences, edits, patches and deletes")
    func appliesEditsAndDeletes() async throws {
        try await RunningHub.with { hub in
            try await hub.write("host.yaml", Self.host)
            try await hub.kubectl("diff -f host.yaml", expecting: 1)
            #expect(try await hub.kubectl("apply -f host.yaml").contains("edgehost.corbel.dev/h1 created"))
            #expect(try await hub.kubectl("apply -f host.yaml").contains("unchanged"))
            try await hub.kubectl("diff -f host.yaml")
            try await hub.write("host.yaml", Self.host + "\n  maintenance: true\n")
            #expect(try await hub.kubectl("diff -f host.yaml", expecting: 1).contains("+  maintenance: true"))
            #expect(try await hub.kubectl("apply -f host.yaml").contains("configured"))
            let conflict = try await hub.kubectl(
                "apply --server-side --field-manager=other -f -", input: Self.conflicting, expecting: 1)
            #expect(conflict.contains("conflict"))
            try await hub.kubectl(
                "apply --server-side --force-conflicts --field-manager=other -f -", input: Self.conflicting)
            #expect(try await hub.kubectl("get eh h1 -o jsonpath={.spec.maintenance}") == "false")
            try await hub.write(
                "editor", "#!/bin/sh\nexec sed -i 's/maintenance: false/maintenance: true/' \"$1\"\n")
            try await hub.kubectl("edit eh h1", environment: ["EDITOR": hub.directory + "/editor"])
            #expect(try await hub.kubectl("get eh h1 -o jsonpath={.spec.maintenance}") == "true")
            try await hub.kubectl("patch eh h1 --type=merge -p {\"spec\":{\"maintenance\":false}}")
            try await hub.kubectl("label eh h1 site=a")
            #expect(try await hub.kubectl("get eh -l site=a -o name") == "edgehost.corbel.dev/h1\n")
            try await hub.kubectl("delete eh h1")
            #expect(try await hub.kubectl("get eh h1", expecting: 1).contains("NotFound"))
        }
    }

    private static let conflicting = """
        apiVersion: corbel.dev/v1alpha1
        kind: EdgeHost
        metadata: {name: h1}
        spec: {maintenance: false}
        """

    @Test("kubectl names unknown and invalid fields")
    func reportsInvalidFields() async throws {
        try await RunningHub.with { hub in
            let unknown = Self.host + "\n  colour: red\n"
            let first = try await hub.kubectl("apply -f -", input: unknown, expecting: 1)
            #expect(first.contains("spec.colour"), "\(first)")
            let wrong = Self.host.replacing("true", with: "perhaps")
            let second = try await hub.kubectl("apply -f -", input: wrong, expecting: 1)
            #expect(second.contains("spec.approved"), "\(second)")
        }
    }

    @Test("kubectl prints useful columns, watches changes and waits for a condition")
    func watchesAndWaits() async throws {
        try await RunningHub.with { hub in
            try await hub.kubectl("apply -f -", input: Self.host)
            let table = try await hub.kubectl("get edgehosts")
            #expect(table.contains("NAME") && table.contains("REACHABLE") && table.contains("h1"))
            #expect(try await hub.kubectl("get eh h1 -o yaml").contains("kind: EdgeHost"))
            let condition =
                #"{"status":{"conditions":[{"type":"Tested","status":"True","reason":"R","message":"","#
                + #""lastTransitionTime":"2026-01-01T00:00:00Z"}]}}"#
            async let waited = hub.kubectl("wait eh/h1 --for=condition=Tested --timeout=60s")
            try await hub.kubectl("patch eh h1 --subresource=status --type=merge -p \(condition)")
            _ = try await waited
            let seen = try await firstResult(of: [
                { @Sendable in try await hub.kubectl("get eh -w --request-timeout=15s") },
                { @Sendable () async throws -> String in
                    // kubectl does not signal when its watch starts, so keep changing the object until it exits.
                    var number = 0
                    while true {
                        try await hub.kubectl("label eh h1 --overwrite number=\(number)")
                        try await SystemClock().sleep(for: .seconds(1))
                        number += 1
                    }
                },
            ])
            #expect(seen.split(separator: "\n").filter { $0.hasPrefix("h1") }.count >= 2, "\(seen)")
        }
    }

    @Test("kubectl describes an object with its events")
    func describesWithEvents() async throws {
        try await RunningHub.with { hub in
            try await hub.kubectl("apply -f -", input: Self.host)
            let uid = try await hub.kubectl("get eh h1 -o jsonpath={.metadata.uid}")
            let event = """
                apiVersion: v1
                kind: Event
                metadata: {name: h1.1, namespace: default}
                involvedObject:
                  {apiVersion: corbel.dev/v1alpha1, kind: EdgeHost, name: h1, namespace: default, uid: \(uid)}
                reason: Tested
                message: It was tried.
                type: Normal
                count: 1
                firstTimestamp: "2026-01-01T00:00:00Z"
                lastTimestamp: "2026-01-01T00:00:00Z"
                source: {component: test}
                """
            try await hub.kubectl("create -f -", input: event)
            let description = try await hub.kubectl("describe eh h1")
            #expect(description.contains("Tested") && description.contains("It was tried."))
        }
    }
}
