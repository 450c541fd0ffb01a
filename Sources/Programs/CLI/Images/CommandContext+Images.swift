import Bundles
import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import Networking
import OCI
import RegistryClient
import Reports
import Revisions
import Synchronization

extension CommandContext {
    /// Shows each step as a line and, on a terminal, the progress of its current blob.
    var steps: StepProgress {
        { [progress] step in
            progress.event(step)
            let shown = Mutex("")
            return { blob, count in
                let amount = "\(ByteCount.text(count)) of \(ByteCount.text(blob.size))"
                let text = "  \(blob.digest.hexadecimal.prefix(12)): \(amount)"
                shown.withLock { shown in
                    if shown != text { progress.status(text) }
                    shown = text
                }
            }
        }
    }

    /// Calls `body` with the mirror of the connection's project.
    ///
    /// Errors of registries name their server and say what to do, so they are not diagnosed as errors of the hub.
    func withMirror<Value>(of connection: Connection, _ body: (ImageMirror) async throws -> Value) async throws -> Value
    {
        defer { progress.end() }
        do {
            return try await body(
                ImageMirror(store: connection.registry, project: connection.namespace, progress: steps))
        } catch let error as StatusError {
            throw UserFacingError(error.message, hint: error.isTransient ? "run the command again" : "")
        }
    }

    /// Returns clients of the images' own registries, which are configured as for Docker, Podman and skopeo.
    ///
    /// - Parameter hub: Serves the images whose names start with its address.
    func upstreamRegistries(hub: Connection? = nil) -> ImageMirror.Upstream {
        let clients = HTTPClientCache()
        return { image in
            if let hub, image.isServed(by: hub.server) { return hub.registry }
            let url = RegistryClient.url(ofRegistry: image.registry)
            let identity = ClientIdentity(
                caBundle: try await caBundle(of: image.registry),
                proxy: url.hasPrefix("https:") ? try proxy(to: image.registry) : nil)
            return RegistryClient(
                url: url, http: try clients.httpClient(for: identity), credentials: try await credentials(for: image))
        }
    }

    /// Searches the files of containers-auth.json(5).
    private func credentials(for image: ImageReference) async throws -> RegistryCredentials? {
        let home = environment["HOME"]
        let paths = [
            environment["REGISTRY_AUTH_FILE"], environment["XDG_RUNTIME_DIR"].map { "\($0)/containers/auth.json" },
            (environment["XDG_CONFIG_HOME"] ?? home.map { "\($0)/.config" }).map { "\($0)/containers/auth.json" },
            (environment["DOCKER_CONFIG"] ?? home.map { "\($0)/.docker" }).map { "\($0)/config.json" },
        ]
        for path in paths.compactMap(\.self).map({ absolute($0) }) where try await files.exists(path) {
            let bytes = try await files.read(path, limit: 1 << 20)
            // The parser's message might quote a password.
            guard let json = try? JSONValue(parsing: bytes) else { throw UserFacingError("\(path) is not valid JSON") }
            if let helper = CredentialStore(authFile: json, registry: image.registry) {
                do {
                    let found = try await helper.credentials(with: SubprocessRunner(), environment: environment)
                    if let found { return found }
                } catch {
                    // The image may be public.
                    try Task.checkCancellation()
                    progress.event("continuing without \(helper.program): \(error)")
                }
            }
            if let found = RegistryCredentials(authFile: json, for: "\(image.registry)/\(image.repository)") {
                return found
            }
        }
        return nil
    }

    /// Returns the CA of containers-certs.d(5); empty for the system's CAs.
    private func caBundle(of host: String) async throws -> [UInt8] {
        let directories = [environment["HOME"].map { "\($0)/.config/containers" }, "/etc/containers", "/etc/docker"]
        for path in directories.compactMap(\.self).map({ "\($0)/certs.d/\(host)/ca.crt" })
        where (try? await files.exists(path)) == true {
            return try await files.read(path, limit: 1 << 20)
        }
        return []
    }

    private func proxy(to registry: String) throws -> SocketEndpoint? {
        let host = "." + registry.prefix { $0 != ":" }
        let exempt = (environment["NO_PROXY"] ?? environment["no_proxy"] ?? "").split { $0 == "," || $0 == " " }
        guard let url = environment["HTTPS_PROXY"] ?? environment["https_proxy"], !url.isEmpty,
            !exempt.contains(where: { $0 == "*" || $0 == registry || host.hasSuffix("." + $0.trimmingPrefix(".")) })
        else { return nil }
        guard let proxy = SocketEndpoint(proxy: url.hasSuffix("/") ? String(url.dropLast()) : url) else {
            throw UserFacingError("HTTPS_PROXY must be http://host:port, without a password")
        }
        return proxy
    }
}

extension ImageReference {
    /// Whether the name starts with the address of a server, such as `https://hub:7443`.
    func isServed(by server: String) -> Bool { server == "https://\(registry)" }
}
