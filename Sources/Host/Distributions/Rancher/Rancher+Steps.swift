import CorbelAPI
import HostStateMachine

extension Rancher {
    /// The program also reads this file, which says how the host came to its cluster.
    private var membershipPath: String { configurationPath + ".d/membership.yaml" }
    private var serverToken: String { serverDirectory + "/token" }

    /// The API server needs the bundle to start, perhaps before the agent has seen the cluster's CA. It reloads it.
    func prepare(_ node: NodeSpecification) -> [HostStep] {
        var bundle = write(HostFile(path: layout.clientCABundle, text: node.hostCA))
        bundle.unless = [.fileExists(layout.clientCABundle)]
        return node.role == .controlPlane ? [bundle] : []
    }

    func initialize(_ node: NodeSpecification) throws -> [HostStep] {
        try install(node, isFirst: true) + [hardening.createEncryptionKey, writeMembership(firstServer)] + run(node)
    }

    /// Source: https://docs.k3s.io/cli/etcd-snapshot#restoring-snapshots.
    func restore(_ node: NodeSpecification) throws -> [HostStep] {
        let script =
            "\(setUp) && rm -f \(serverDirectory)/db/reset-flag && exec \(program) server "
            + "--config \(configurationPath) --cluster-reset --cluster-reset-restore-path=\(restoredSnapshot)"
        let load = [
            writeMembership(firstServer.overlaid(with: ["token-file": .string(serverToken)])),
            HostStep("load the snapshot", .shell(script, timeout: Self.timeout), unless: [.fileExists(roleFile)]),
            HostStep("remove the snapshot", .remove(path: restoredSnapshot)),
        ]
        return try install(node, isFirst: true) + load + run(node)
    }

    func join(_ node: NodeSpecification) throws -> [HostStep] {
        try install(node, isFirst: false) + [pointAtIssuer(node)] + run(node)
    }

    /// The program creates the certificates that `rotate` has moved away, and a worker requests new ones at each start.
    func renewCertificates(_ node: NodeSpecification) throws -> [HostStep] {
        let valid = certificates(node.role).map { certificate in
            HostStep(
                "wait for the certificate \(certificate.name)",
                .waitFor(.certificateIsValid(certificate.paths, longerThan: .seconds(600)), timeout: Self.timeout))
        }
        let rotate = HostStep(
            "remove the certificates",
            .run([program, "certificate", "rotate", "--data-dir=\(dataDirectory)"], timeout: Self.timeout))
        guard node.role == .worker else {
            // The service is not stopped first, so that it keeps running if `rotate` fails.
            return waitForQuorum(node) + [rotate, restart] + valid + [sync]
        }
        // The client certificate is the worker's credential. The other shows when the renewal is done.
        let remove = HostStep("remove kubelet's serving certificate", .remove(path: servingCertificate))
        return [pointAtIssuer(node), remove, restart] + valid + ready(node)
    }

    private var servingCertificate: String { dataDirectory + "/agent/serving-kubelet.crt" }

    private func writeMembership(_ settings: JSONValue) -> HostStep {
        write(HostFile(path: membershipPath, text: settings.prettyText + "\n", mode: 0o600))
    }

    /// Once it has joined, a worker knows all servers, and a server needs no other.
    private func pointAtIssuer(_ node: NodeSpecification) -> HostStep {
        let script = """
            set -eu
            issuer=$(cat \(token.issuerPath)) file=\(membershipPath)
            mkdir -p "${file%/*}"
            echo "server: 'https://$issuer:\(supervisorPort)'
            token-file: \(node.role == .controlPlane ? serverToken : token.path)" > "$file.new"
            sync "$file.new"
            mv "$file.new" "$file"
            """
        return HostStep("write \(membershipPath)", .shell(script, timeout: HostStep.commandTimeout))
    }

    private func run(_ node: NodeSpecification) -> [HostStep] {
        let waits = layout.clientCAs.map {
            HostStep("wait for the cluster's CA", .waitFor(.fileHasContent($0), timeout: Self.timeout))
        }
        let bundle = node.role == .controlPlane ? waits + [bundleClientCAs] : []
        return start(node) + bundle + ready(node)
    }
}
