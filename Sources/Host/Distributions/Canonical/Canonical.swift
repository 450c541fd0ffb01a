import CorbelAPI
import HostStateMachine

/// Canonical Kubernetes with k8s-dqlite (https://github.com/canonical/k8s-snap).
///
/// The programs of the snap run under Pebble, which k8sd supports in place of snapd (docs/decisions/distributions.md).
struct Canonical: SupervisedDistribution {
    static let pki = "/etc/kubernetes/pki"
    static let bin = ImageRecipe.root + "/usr/bin"
    static let k8s = bin + "/k8s"
    static let launcher = "/usr/lib/corbel/k8s-service"
    private static let snap = "/usr/lib/k8s"

    /// The files of a restored cluster, with their keys in the configuration of `k8s bootstrap`.
    static let credentials = [
        ("ca.crt", "ca-crt"), ("ca.key", "ca-key"), ("client-ca.crt", "client-ca-crt"),
        ("client-ca.key", "client-ca-key"), ("front-proxy-ca.crt", "front-proxy-ca-crt"),
        ("front-proxy-ca.key", "front-proxy-ca-key"), ("serviceaccount.key", "service-account-key"),
    ]

    var name: String { "canonical" }
    var packName: String { "edge-canonical" }
    var dataDirectory: String { "/var/snap/k8s/common" }
    var k8sdDirectory: String { dataDirectory + "/var/lib/k8sd/state" }
    var pebbleDirectory: String { dataDirectory + "/pebble" }
    var pebble: [String] { ["env", "PEBBLE=\(pebbleDirectory)", Self.bin + "/pebble"] }

    var image: ImageRecipe {
        let environment =
            "SNAP=\(ImageRecipe.root)\(Self.snap) SNAP_COMMON=\(dataDirectory) PEBBLE=\(pebbleDirectory) "
            + "K8SD_RUNTIME_ENVIRONMENT=pebble"
        var recipe = ImageRecipe(programs: ["pebble"], versionProgram: "kubelet")
        recipe.snap = ("k8s.snap", Self.snap, ["bin", "bom.json", "k8s", "meta"])
        recipe.files = [
            unit(["Environment=\(environment)", "ExecStart=\(Self.bin)/pebble run --verbose"]),
            HostFile(
                path: "/usr/bin/k8s", text: "#!/bin/sh\nexport \(environment)\nexec \"$SNAP/bin/k8s\" \"$@\"\n",
                mode: 0o755),
            HostFile(path: Self.launcher, text: launcherScript, mode: 0o755),
        ]
        recipe.links["\(Self.snap)/bin/pebble"] = "../../../bin/pebble"
        for program in ["dqlite", "k8s-dqlite", "kubectl", "kubelet"] {
            recipe.links["/usr/bin/\(program)"] = "../lib/k8s/bin/\(program)"
        }
        return recipe
    }

    /// k8sd reads extra arguments only when a host joins. With its own files, Corbel can change and roll them back.
    private var launcherScript: String {
        """
        #!/bin/bash
        # Runs a component with k8sd's arguments and Corbel's, which replace those of the same name.
        set -eu
        base=$SNAP_COMMON/args/$1 own=\(stateDirectory)/args/$1 bundle=\(layout.clientCABundle)
        # Pebble does not restart what ends within a second.
        sleep 2
        until [ -s "$base" ]; do sleep 1; done
        if [ "$1" = kube-apiserver ] && [ ! -s "$bundle" ]; then
            cat \(layout.clientCAs.joined(separator: " ")) \(hostCA) > "$bundle"
        fi
        declare -a kept="($(sed 's/=.*//; s/.*/^&=/' "$own" | grep -v -f - "$base" || true))"
        mapfile -t added < <(grep = "$own")
        exec "$SNAP/bin/$1" "${kept[@]}" "${added[@]}"

        """
    }

    /// The controller manager signs client certificates with the servers' CA.
    var layout: NodeLayout {
        NodeLayout(
            marker: stateDirectory, clusterCA: "\(Self.pki)/ca.crt",
            clientCAs: ["\(Self.pki)/client-ca.crt", "\(Self.pki)/ca.crt"],
            clientCABundle: "\(Self.pki)/corbel-clients.crt", serverCertificate: "\(Self.pki)/apiserver.crt",
            serverKey: "\(Self.pki)/apiserver.key", adminKubeconfig: "/etc/kubernetes/admin.conf",
            nodeKubeconfig: "/etc/kubernetes/kubelet.conf")
    }

    var dqlite: DqliteLayout {
        DqliteLayout(
            dataDirectory: dataDirectory + "/var/lib/k8s-dqlite", trustStore: k8sdDirectory + "/truststore",
            programDirectory: Self.bin, restartCommand: pebble + ["restart", "k8s-dqlite"],
            restoredSnapshot: dataDirectory + "/restored.tar.gz", keptDirectory: "/var/lib/dqlite-before-restore")
    }

    var datastore: DatastoreConfiguration { .dqlite(dqlite) }

    var token: JoinMaterialSource.Token {
        JoinMaterialSource.Token(
            command: [Self.k8s, "get-join-token", "--expires-in=24h"], workerArguments: ["--worker"], isPerHost: true,
            path: stateDirectory + "/join-token")
    }

    var joinMaterial: JoinMaterialSource {
        let files: [String] = Self.credentials.map { $0.0 } + [Hardening.encryptionFile]
        return JoinMaterialSource(
            credential: .token(token), directory: Self.pki,
            controlPlaneFiles: files.map { JoinMaterialSource.File(path: $0, mode: 0o600) })
    }

    var logSources: [LogSource] { [.unit("containerd", limit: 100_000), .unit(nodeService, limit: 400_000)] }

    func controlPlanePods(on node: String) -> [String] { [] }

    func certificates(_ role: HostPool.Role) -> [NodeCertificate] {
        var (files, kubeconfigs) = (["kubelet"], ["kubelet.conf", "proxy.conf"])
        if role == .controlPlane {
            files += ["apiserver", "apiserver-kubelet-client", "front-proxy-client"]
            kubeconfigs += ["admin.conf", "controller.conf", "scheduler.conf"]
        }
        return files.map { NodeCertificate($0, "\(Self.pki)/\($0).crt") }
            + kubeconfigs.map { NodeCertificate($0, "/etc/kubernetes/\($0)") }
    }
}
