import CorbelAPI
import HostStateMachine

extension Canonical {
    private static let status = "\(k8s) local-node-status"
    private static let timeoutOption = "--timeout=\(timeout.components.seconds)s"

    private var requestPath: String { stateDirectory + "/request.json" }

    func prepare(_ node: NodeSpecification) -> [HostStep] {
        [HostStep("create \(k8sdDirectory)", .makeDirectory(path: k8sdDirectory, mode: 0o700))]
    }

    func initialize(_ node: NodeSpecification) throws -> [HostStep] {
        let files: [HostStep] = try install(node, isFirst: true) + [hardening.createEncryptionKey]
        return files + bootstrap(node, adding: []) + ready(node)
    }

    /// k8sd discards a datastore that it finds, so the snapshot's keys are written over those of a new cluster.
    func restore(_ node: NodeSpecification) throws -> [HostStep] {
        let (directory, done) = (dataDirectory + "/restored", stateDirectory + "/restored")
        let migration = dqlite.migration("restore-dqlite", directory: directory).joined(separator: " ")
        let script = """
            set -eu
            \(pebble.joined(separator: " ")) stop kube-apiserver
            install -d -m 700 \(directory)
            cd \(directory)
            tar -xzf \(dqlite.restoredSnapshot)
            # The program succeeds even if it cannot write a key.
            \(Self.bin)/k8s-dqlite \(migration) 2> log || { tail -n 3 log >&2; exit 1; }
            if grep -m 3 'Failed to restore' log >&2; then exit 1; fi
            """
        let load = [
            HostStep("load the snapshot", .shell(script, timeout: Self.timeout), unless: [.fileExists(done)]),
            write(HostFile(path: done, content: [])), HostStep("remove its keys", .remove(path: directory)),
            HostStep("remove the snapshot", .remove(path: dqlite.restoredSnapshot)), restart,
        ]
        let credentials = Self.credentials.map { (key: $0.1, path: "\(Self.pki)/\($0.0)") }
        return try install(node, isFirst: true) + bootstrap(node, adding: credentials) + load + ready(node)
    }

    /// Sends the request of `k8s join-cluster`, which would take the token as an argument.
    func join(_ node: NodeSpecification) throws -> [HostStep] {
        let request: JSONValue = [
            "name": .string(node.nodeName), "address": .string(Self.address(of: node)),
            "config": .string(joinConfiguration(node).encodedText),
            "timeout": JSONValue(Self.timeout.components.seconds * 1_000_000_000),
        ]
        let curl =
            "curl -sS --fail-with-body --unix-socket \(k8sdDirectory)/control.socket --data-binary @- "
            + "--header 'Content-Type: application/json' http://control.socket/1.0/k8sd/cluster/join >&2"
        let steps = enter(node, "join the cluster", request, adding: [("token", token.path)], to: curl)
        return try install(node, isFirst: false) + steps + ready(node)
    }

    /// The validity is that of the first certificates. k8sd restarts the components.
    func renewCertificates(_ node: NodeSpecification) throws -> [HostStep] {
        let names = node.role == .controlPlane ? certificateNames(node).map { "--extra-sans=\($0)" } : []
        let refresh = [Self.k8s, "refresh-certs", "--expires-in=20y", Self.timeoutOption] + names
        return waitForQuorum(node) + [HostStep("renew certificates", .run(refresh, timeout: Self.timeout)), sync]
    }

    private func bootstrap(_ node: NodeSpecification, adding files: [(key: String, path: String)]) -> [HostStep] {
        let command =
            "\(Self.k8s) bootstrap --name '\(node.nodeName)' --address '\(Self.address(of: node))' --file - "
            + Self.timeoutOption
        return enter(node, "initialize the cluster", bootstrapConfiguration(node), adding: files, to: command)
    }

    /// Starts k8sd and, unless the host is in a cluster, passes a request to a command.
    ///
    /// - Parameter files: Further fields of the request, whose values are secret. The shell's `printf` is no process.
    private func enter(
        _ node: NodeSpecification, _ title: String, _ request: JSONValue, adding files: [(key: String, path: String)],
        to command: String
    ) -> [HostStep] {
        var lines = ["{", "printf '{'"]
        lines += files.map { #"printf '"\#($0.key)": "%s",' "$(sed -z 's/\n/\\n/g' \#($0.path))""# }
        lines += ["tail -c +2 \(requestPath)", "} | \(command)"]
        let responds = HostCondition.shell("\(Self.status) || \(Self.status) 2>&1 | grep -q 'not part of'")
        return start(node) + [
            write(HostFile(path: requestPath, text: request.prettyText + "\n", mode: 0o600)),
            HostStep("wait for k8sd", .waitFor(responds, timeout: Self.timeout)),
            HostStep(
                title, .shell(lines.joined(separator: "\n"), timeout: Self.timeout), unless: [.shell(Self.status)]),
        ]
    }

    private static func address(of node: NodeSpecification) -> String {
        "\(node.address.contains(":") ? "[\(node.address)]" : node.address):6400"
    }
}
