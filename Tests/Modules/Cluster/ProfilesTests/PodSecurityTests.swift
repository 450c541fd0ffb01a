import APIMachinery
import CorbelAPI
import Distributions
import KubeClient
import ResourceClient
import Revisions
import TestKubernetes
import Testing
import YAML

@testable import Profiles

@Suite("Pod Security")
struct PodSecurityTests {
    private static let stack = StackFixture().with {
        $0.addOnValues = "pack: {namespace: depot}"
        $0.manifest =
            "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {hostPID: true, containers: [{name: a, image: a}]}}"
    }

    private func warnings(_ change: (inout StackFixture) -> Void) throws -> [String] {
        try #require(Self.stack.with(change).resolved).warnings.filter { $0.reason == .podSecurity }.map(\.message)
    }

    @Test("A new cluster enforces baseline and keeps it; one that runs without a level gets none")
    func choosesDefault() throws {
        var running = try #require(Self.stack.revision)
        #expect(PodSecurityLevel(values: running.kubernetesValues) == .baseline)
        #expect(Self.stack.with { $0.running = running }.revision?.layers == running.layers)
        running.layers[1].values["podSecurity"] = nil
        #expect(Self.stack.with { $0.running = running }.revision?.layers == running.layers)
    }

    @Test("The plan names the refused pods, with a remedy that works")
    func warnsWithRemedy() throws {
        let message = try #require(try warnings { $0.addOnValues = "{}" }.first)
        #expect(message.contains("Pod default/a will be refused by the Pod Security level baseline (hostPID=true)"))
        #expect(try warnings { $0.addOnValues = String(message.split(separator: "`")[1]) } == [])
        #expect(try warnings { $0.addOnValues = "pack: {namespace: kube-system}" } == [])
        #expect(try warnings { $0.kubernetesValues = "podSecurity: {enforce: privileged}" } == [])
    }

    @Test("A Palette pack gets the level that it needs, unless its namespace has one")
    func raisesLevelForPalette() throws {
        #expect(try warnings { _ in }.count == 1)
        #expect(try warnings { $0.webSpec = ["fromPalette": true] } == [])
        let labelled = try warnings {
            $0.webSpec = ["fromPalette": true]
            $0.addOnValues = "pack: {namespace: depot, namespaceLabels: {depot: \(PodSecurityLevel.label)=baseline}}"
        }
        #expect(labelled.count == 1)
    }

    @Test(
        "A level that would have no effect is refused",
        arguments: [
            "podSecurity: baseline", "podSecurity: {enforce: Baseline}", "podSecurity: {enforce: false}",
            "podSecurity: {enforce: baseline}\ncluster: {config: {clusterConfiguration: "
                + "{apiServer: {extraArgs: {admission-control-config-file: /a}}}}}",
        ])
    func refuses(values: String) {
        #expect(
            Self.stack.with { $0.kubernetesValues = values }.problems.contains { $0.contains("podSecurity.enforce") })
    }

    /// Changes to a pod that `restricted` allows: to its spec, to its container, or to one of their security contexts.
    private static let changes = """
        spec: {}
        spec: {hostNetwork: true}
        spec: {hostPID: false, hostIPC: true}
        spec: {volumes: [{name: a, hostPath: {path: /a}}]}
        spec: {volumes: [{name: a, nfs: {server: a, path: /a}}]}
        spec: {volumes: [{name: a, emptyDir: {}}, {name: b}]}
        spec: {initContainers: [{name: b, image: b}]}
        spec: {initContainers: [{name: b, image: b, securityContext: {privileged: true}}]}
        spec: {securityContext: {sysctls: [{name: net.ipv4.tcp_rmem, value: '1'}]}}
        spec: {securityContext: {sysctls: [{name: net.core.somaxconn, value: '1'}]}}
        spec: {securityContext: {runAsUser: 0}}
        spec: {securityContext: {runAsNonRoot: false}}
        spec: {securityContext: {seccompProfile: {type: Unconfined}}}
        spec: {securityContext: {seLinuxOptions: {type: spc_t}}}
        container: {ports: [{containerPort: 80, hostPort: 80}]}
        container: {ports: [{containerPort: 80, hostPort: 0}]}
        container: {livenessProbe: {httpGet: {host: a, port: 80}}}
        container: {securityContext: {capabilities: {add: [NET_RAW]}}}
        container: {securityContext: {capabilities: {add: [CHOWN]}}}
        container: {securityContext: {capabilities: {add: [NET_BIND_SERVICE]}}}
        container: {securityContext: {capabilities: {drop: [all]}}}
        container: {securityContext: {allowPrivilegeEscalation: true}}
        container: {securityContext: {appArmorProfile: {type: Unconfined}}}
        container: {securityContext: {seLinuxOptions: {level: s0, type: container_t}}}
        container: {securityContext: {seLinuxOptions: {user: a}}}
        container: {securityContext: {runAsNonRoot: null}}
        container: {securityContext: {seccompProfile: null}}
        metadata: {annotations: {container.apparmor.security.beta.kubernetes.io/a: unconfined}}
        metadata: {annotations: {container.apparmor.security.beta.kubernetes.io/a: localhost/a}}
        """

    @Test("The check refuses the same pods as kube-apiserver", arguments: PodSecurityLevel.allCases)
    func agreesWithAPIServer(level: PodSecurityLevel) async throws {
        let plane = try await TestControlPlane.shared
        let client = KubeClient(
            server: plane.kubeconfig.server, httpClient: try plane.httpClient, registry: .site, discoversKinds: true)
        let minor = try #require(Int(try await client.document("/version")["minor"]?.stringValue ?? ""))
        var namespace = Namespace(name: "pod-security-\(level.rawValue)")
        namespace.labels = [PodSecurityLevel.label: level.rawValue]
        _ = try await client.create(namespace, by: "test")
        var account = Unstructured(json: [
            "apiVersion": "v1", "kind": "ServiceAccount", "metadata": ["name": "default"],
        ])
        account.namespace = namespace.name
        _ = try await client.create(account, WriteOptions(fieldManager: "test"))
        let context: JSONValue = [
            "allowPrivilegeEscalation": false, "capabilities": ["drop": ["ALL"]], "runAsNonRoot": true,
            "seccompProfile": ["type": "RuntimeDefault"],
        ]
        let container: JSONValue = ["name": "a", "image": "a", "securityContext": context]
        var options = WriteOptions(fieldManager: "test")
        options.isDryRun = true
        for line in Self.changes.split(separator: "\n") {
            var change = try JSONValue(yaml: String(line))
            change["spec", "containers"] = [container.mergingLayerValues(change["container"] ?? [:])]
            change["container"] = nil
            let pod = Pod(namespace: namespace.name, name: "a").json.mergingLayerValues(change).withoutNullFields
            var refusal: String?
            do {
                _ = try await client.create(Unstructured(json: pod), options)
            } catch let error as StatusError where error.message.contains("violates PodSecurity") {
                refusal = error.message
            }
            let found = PodSecurityCheck(pod, at: level, minor: minor).violations
            #expect(found.isEmpty == (refusal == nil), "\(line): \(found), \(refusal ?? "admitted")")
        }
    }
}
