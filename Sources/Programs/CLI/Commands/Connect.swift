import ArgumentParser
import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import Networking
import Operations
import Reports
import YAML

/// `corbel connect`.
struct Connect: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Connect to the API server of a site through the hub.",
        discussion: """
            Use this if your machine cannot reach the site. The command listens on 127.0.0.1 and forwards connections \
            through a tunnel that the site's hosts open to the hub. TLS runs between your client and the site's API \
            server, so the hub cannot read it. The kubeconfig is issued as by `corbel cluster kubeconfig`. \
            It is kept in ~/.cache/corbel, and used again while it has at least half of --ttl left.

            With a command after `--`, the connection lasts as long as the command, which finds the kubeconfig in \
            $KUBECONFIG. Without one, the kubeconfig is printed, and Ctrl-C ends the connection. If your kubectl does \
            not fit the cluster's version, the command gets that of Corbel's package or of `corbel init`.

              corbel connect site -- kubectl get pods -A
              corbel connect site -- bash
              corbel connect site --out site.kubeconfig
            """)

    @OptionGroup var options: GlobalOptions
    @OptionGroup var access: SiteAccessOptions

    @Argument(parsing: .postTerminator, help: "The command to run, after `--`.")
    var command: [String] = []

    var endsByInterrupt: Bool { command.isEmpty }

    func validate() throws {
        guard command.isEmpty || access.out == nil else {
            throw ValidationError("--out: cannot be combined with a command, which gets the kubeconfig in $KUBECONFIG")
        }
    }

    func run(in context: CommandContext) async throws -> Int32 {
        try await context.connected(options) { connection in
            let cluster = try await access.edgeCluster(connection)
            let open: @Sendable () async throws -> ByteConnection = {
                try await connection.client.connect(.user, to: cluster.key, id: context.random.uuid())
            }
            context.progress.status("… waiting for a host of \(cluster.name) to take the connection")
            // Fails at once if the site is offline, where the request for a certificate would wait.
            _ = try await open()
            let issued = try await kubeconfig(for: cluster, connection, context)
            return try await SocketRelay.accept {
                do {
                    return try await open()
                } catch let error where !Task.isCancelled {
                    // The client only sees that it is disconnected.
                    context.progress.event("cannot connect: \(UserFacingError(diagnosing: error).message)")
                    throw error
                }
            } during: { port in
                var local = issued
                local.file.server = "https://127.0.0.1:\(port)"
                if command.isEmpty { return try await show(local, context) }
                return try await runCommand(with: local.file, for: cluster, context)
            }
        }
    }

    /// Returns the kubeconfig of an earlier connection, or else requests one and keeps it.
    private func kubeconfig(
        for cluster: EdgeCluster, _ connection: Connection, _ context: CommandContext
    ) async throws -> IssuedKubeconfig {
        let user = try await connection.client.userName()
        let cache = SiteCredentialCache(for: cluster, user: user, role: access.role.siteRole, context)
        if let kept = await cache.kubeconfig(validFor: access.ttl.duration) { return kept }
        context.progress.event("waiting for the site of \(cluster.name) to issue a certificate for \(user)")
        let issued = try await access.kubeconfig(for: cluster, connection, context)
        await cache.store(issued)
        return issued
    }

    /// Shows the kubeconfig, and waits for Ctrl-C.
    private func show(_ issued: IssuedKubeconfig, _ context: CommandContext) async throws -> Int32 {
        try await access.show(issued, options.output, context)
        context.progress.event("connected; press Ctrl-C to end the connection")
        await Signal().wait()
        return 0
    }

    /// Returns a `PATH` with a kubectl that fits the cluster; `nil` if there is none.
    private func searchPath(for cluster: EdgeCluster, _ context: CommandContext) async throws -> String? {
        guard let selector = KubectlSelector(version: cluster.kubernetesVersion, environment: context.environment)
        else { return nil }
        let version = selector.cluster
        let cache = context.cacheDirectory.map { ["\($0)/kubectl/\(version.series)"] } ?? []
        let path = await selector.searchPath(trying: cache + [try await context.builtDirectory("kubectl")])
        if path == nil, command.first == "kubectl" {
            context.progress.event(
                "warning: no kubectl on this machine fits Kubernetes \(version.series) of \(cluster.name); "
                    + "install one from https://kubernetes.io/docs/tasks/tools/")
        }
        return path
    }

    private func runCommand(
        with file: Kubeconfig, for cluster: EdgeCluster, _ context: CommandContext
    ) async throws -> Int32 {
        var variables: [String: String] = [:]
        variables["PATH"] = try await searchPath(for: cluster, context)
        let path = "\(context.environment["TMPDIR"] ?? "/tmp")/corbel-\(context.random.uuid()).kubeconfig"
        try await context.files.writeDurably(path, Array(file.json.yamlText.utf8), mode: 0o600)
        variables["KUBECONFIG"] = path
        context.progress.end()
        do {
            let code = try await ForegroundProgram.run(command, setting: variables)
            try await context.files.remove(path)
            return code
        } catch {
            try await context.files.remove(path)
            throw error
        }
    }
}
