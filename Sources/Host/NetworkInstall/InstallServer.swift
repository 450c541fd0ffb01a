import APICore
public import ContentStore
public import Effects
import HTTPServer
public import Logging
import OCI
import Registry
import Synchronization

/// Serves installers to the machines of one ``InstallOrder``, on a host of their site or on the user's own machine.
/// See `docs/decisions/network-install.md`.
public struct InstallServer: Sendable {
    /// The port of HTTP. Neither iPXE nor a BMC trusts the hub's CA.
    static let port = 7448
    /// Two servers in one process would need the same ports and directory.
    private static let isRunning = Atomic(false)

    private let address: String
    private let directory: String
    private let files: any FileStore
    private let commands: any CommandRunner
    private let time: any TimeSource
    private let random: any RandomSource
    private let logger: Logger
    /// The share of the disk that the download leaves free. A host's etcd and pods use the same disk.
    public var reservedShare = 0.2

    /// - Parameters:
    ///   - address: This machine's address in the network of the other machines.
    ///   - directory: Keeps the download of the installer. It is removed, unless the download was interrupted.
    public init(
        address: String, directory: String, files: any FileStore, commands: any CommandRunner, time: any TimeSource,
        random: any RandomSource, logger: Logger
    ) {
        (self.address, self.directory, self.files, self.commands) = (address, directory, files, commands)
        (self.time, self.random, self.logger) = (time, random, logger)
    }

    /// Downloads the installer once, and serves it until it is cancelled.
    ///
    /// - Throws: A `StatusError` that says what to correct, or the error of the download or of a listener.
    public func run(
        _ order: InstallOrder, from source: any ContentSource,
        report: @escaping @Sendable (InstallEvent) async throws -> Void
    ) async throws {
        guard !Self.isRunning.exchange(true, ordering: .relaxed) else {
            throw StatusError(.conflict, "this host is serving installers already; wait until that has ended")
        }
        defer { Self.isRunning.store(false, ordering: .relaxed) }
        if order.machines.contains(where: { $0.macAddress != nil }) { try await checkNetworkBoot() }
        let (events, continuation) = AsyncStream<InstallEvent>.makeStream()
        let sent = Mutex<Set<InstallEvent>>([])
        let send: @Sendable (InstallEvent) -> Void = { event in
            if sent.withLock({ $0.insert(event).inserted }) { continuation.yield(event) }
        }
        try await runTogether([
            { for await event in events { try await report(event) } },
            {
                let store = try await download(order, from: source, send)
                do {
                    try await serve(order, from: store, send)
                } catch {
                    try? await files.remove(directory)
                    throw error
                }
            },
        ])
    }

    private func checkNetworkBoot() async throws {
        guard IPAddress(address)?.bytes.count == 4 else {
            throw StatusError(.invalid, "a network boot needs IPv4, but the address of its server is \(address)")
        }
        guard try await files.exists(ProxyDHCP.programDirectory),
            (try? await commands.run(Command("dnsmasq", ["--version"]))) != nil
        else { throw StatusError(.invalid, "a network boot needs the packages dnsmasq-base and ipxe on \(address)") }
    }

    private func download(
        _ order: InstallOrder, from source: any ContentSource, _ send: @escaping @Sendable (InstallEvent) -> Void
    ) async throws -> Registry {
        let (file, repository) = (order.installer.file, Repository.installers(of: order.project))
        let own = "\(directory)/\(file.digest.description.suffix(16))"
        if try await !files.exists(own) { try await files.remove(directory) }
        try await files.makeDirectory(own, mode: 0o700)
        let reserve = Int64(Double(try await files.totalBytes(at: own)) * reservedShare)
        let missing = file.size + reserve - (try await files.freeBytes(at: own))
        guard missing <= 0 else {
            throw StatusError(
                .serviceUnavailable,
                "\(address) has no room for the installer: free \(missing >> 20 + 1) MiB on the disk of \(directory)")
        }
        let store = Registry(directory: own, files: files, time: time, random: random)
        try await store.copy(file, from: source, in: repository, to: repository) { _, count in
            send(.downloading(percent: Int(count * 10 / max(file.size, 1)) * 10))
        }
        return store
    }

    private func serve(
        _ order: InstallOrder, from store: Registry, _ send: @escaping @Sendable (InstallEvent) -> Void
    ) async throws {
        var (offers, scripts): ([String: InstallHandler.Offer], [String: String]) = ([:], [:])
        for machine in order.machines {
            let secret = random.uuid()
            let base = "http://\(SocketEndpoint(host: address, port: Self.port))/\(secret)"
            let copy = try await order.installer.copy(
                userData: machine.userData, trustedKeys: order.trustedKeys, installationID: machine.installationID,
                isInMemory: machine.macAddress != nil, from: store, project: order.project)
            offers[secret] = InstallHandler.Offer(name: machine.name, url: "\(base)/corbel.iso", copy: copy)
            if let mac = machine.macAddress { scripts[mac] = "\(base)/boot.ipxe" }
        }
        let handler = InstallHandler(offers: offers) { send(.reading($0)) }
        var configuration = HTTPServer.Configuration.plaintext(host: address, port: Self.port)
        configuration.bodyLimit = 1 << 10
        let server = try HTTPServer(configuration, handler: handler, authenticator: handler, logger: logger)
        let proxy = ProxyDHCP(address: address, scripts: scripts, directory: ProxyDHCP.programDirectory)
        try await runTogether([
            { try await server.run() },
            { try await run(proxy) },
            {
                // A port that is in use ends this before any machine loses its power.
                try await time.sleep(for: .seconds(2))
                send(.serving(Dictionary(handler.offers.values.map { ($0.name, $0.url) }) { $1 }))
                await Signal().wait()
            },
        ])
        throw CancellationError()
    }

    private func run(_ proxy: ProxyDHCP) async throws {
        if proxy.scripts.isEmpty { return await Signal().wait() }
        // The configuration has the secret paths, so it is in no argument and no file.
        let arguments = ["--keep-in-foreground", "--pid-file=", "--conf-file=-"]
        let command = Command("dnsmasq", arguments, input: Array(proxy.text.utf8), timeout: .seconds(7 * 86_400))
        let result = try await commands.run(command)
        try Task.checkCancellation()
        throw StatusError(.serviceUnavailable, "dnsmasq has ended on \(address): \(result.failureReason)")
    }
}
