import APIMachinery
import ArgumentParser
import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import HubSync
import KubeClient
import Logging
import NetworkInstall
import OCI
import Operations
import PKI
import Planning
import RegistryClient
import Reports
import ResourceClient

extension Host {
    struct Install: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Install machines over the network, and wait until they have registered.",
            discussion: """
                A host of the site (--via) or this machine (--listen) serves the installer for as long as the command \
                runs, and only to the listed machines. A machine with a MAC address boots by PXE, beside the site's \
                own DHCP server. One without gets a virtual CD from its BMC. A machine whose \
                EdgeHost has `spec.bmc` is restarted for you, which needs --via; switch the others on yourself.

                  corbel host install host-4=00:00:5e:00:53:04 --via host-1
                To erase a host, and install it again under its name:
                  corbel host install host-2 --via host-1 --confirm host-2
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: ArgumentHelp("A machine, as NAME or NAME=MAC.", valueName: "machine"))
        var machines: [String]

        @Option(
            help: ArgumentHelp("A host in the same network as the machines.", valueName: "host"), completion: .hosts)
        var via: String?

        @Option(help: ArgumentHelp("Serve from this machine, at this address. PXE needs root.", valueName: "address"))
        var listen: String?

        @Option(help: ArgumentHelp("A machine whose installed host may be erased. May be repeated.", valueName: "name"))
        var confirm: [String] = []

        @Option(
            help: ArgumentHelp("How long the machines may take. (default: 2h)", valueName: "duration"),
            transform: { try DurationArgument($0) })
        var timeout = DurationArgument(.seconds(7200))

        @OptionGroup var source: InstallerOptions
        @OptionGroup(title: "Site") var site: SiteOptions

        private var listed: [(name: String, mac: String?)] {
            machines.map { text in
                let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                return (String(parts[0]), parts.dropFirst().first.map { $0.lowercased().replacing("-", with: ":") })
            }
        }

        func validate() throws {
            let (names, macs) = (listed.map(\.name), listed.compactMap(\.mac))
            let repeated = (names + macs).first { entry in (names + macs).count { $0 == entry } > 1 }
            let rules: [(holds: Bool, text: String)] = [
                (via != nil || listen != nil, "name the server of the installer with --via HOST or --listen ADDRESS"),
                (listen.map { IPAddress($0) != nil } ?? true, "--listen: \(listen ?? "") is not an IP address"),
                (names.count <= InstallOrder.limit, "list at most \(InstallOrder.limit) machines"),
                (repeated == nil, "\(repeated ?? "") is listed twice"),
                (confirm.allSatisfy(names.contains), "--confirm: must be one of \(names.joined(separator: ", "))"),
                (!names.contains(via ?? ""), "--via: \(via ?? "") cannot install itself"),
                (site.address == nil || names.count == 1, "--address is for one machine: install each by itself"),
                (timeout.duration <= .seconds(7 * 86_400), "--timeout: \(timeout) is more than 7d"),
            ]
            if let broken = rules.first(where: { !$0.holds }) { throw ValidationError(broken.text) }
            if let mac = macs.first(where: { !InstallOrder.isMACAddress($0) }) {
                throw ValidationError("\"\(mac)\" is not a MAC address such as 00:00:5e:00:53:04")
            }
        }

        /// A mistyped MAC address must not erase another host.
        private func checkOwnersOfPorts(at connection: Connection) async throws {
            for host in try await connection.client.list(EdgeHost.self, namespace: connection.namespace) {
                let own: [String] = host.inventory.hardware.ports.compactMap { $0.macAddress?.lowercased() }
                guard let (name, mac) = listed.first(where: { $0.name != host.name && own.contains($0.mac ?? "-") })
                else { continue }
                throw UserFacingError(
                    "\(name): \(mac ?? "") is a port of the host \(host.name)",
                    hint: "correct the address; to give that machine a new name, first delete its EdgeHost")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            let settings = try await site.userData(in: context)
            try await context.connected(options) { connection in
                var run = InstallRun(via: via, listen: listen, connection: connection, context: context)
                try await checkOwnersOfPorts(at: connection)
                var entries: [InstallOrder.Machine] = []
                for (name, mac) in listed {
                    let token = RegistrationSecret(from: context.random)
                    var own = settings
                    own["corbel", "name"] = .string(name)
                    let userData = try await source.userData(own, token: token, at: connection)
                    try await run.add(name, token: token, hasMAC: mac != nil, isConfirmed: confirm.contains(name))
                    let id = confirm.contains(name) ? context.random.uuid() : nil
                    entries.append(.init(name: name, macAddress: mac, userData: userData, installationID: id))
                }
                let order = InstallOrder(
                    project: connection.namespace, installer: try await source.chosen(at: connection, context),
                    trustedKeys: try await connection.client.imageKeys(of: connection.namespace), machines: entries)
                try await run.perform(order, within: timeout.duration)
            }
            let names = listed.map(\.name)
            let text = names.map { "edgehost.corbel.dev/\($0) installed\n" }.joined()
            context.terminal.writeResult(options.output.render(["installed": JSONValue(names)], text: text))
            return 0
        }
    }
}

/// One run of `corbel host install`.
private struct InstallRun: Sendable {
    private struct Target: Sendable {
        let token: RegistrationSecret
        let hasMAC: Bool
        /// Whether the run restarts the machine through its BMC.
        let isRestarted: Bool
        /// Whether the hub knows another key under this name.
        let hasKey: Bool
    }

    let via: String?
    let listen: String?
    let connection: Connection
    let context: CommandContext
    private var targets: [String: Target] = [:]

    private var client: KubeClient { connection.client }
    private var project: String { connection.namespace }

    init(via: String?, listen: String?, connection: Connection, context: CommandContext) {
        (self.via, self.listen, self.connection, self.context) = (via, listen, connection, context)
    }

    /// Refuses a machine before anything is served. The hub checks again when it restarts the machine.
    mutating func add(_ name: String, token: RegistrationSecret, hasMAC: Bool, isConfirmed: Bool) async throws {
        let host = try await client.find(EdgeHost.self, namespace: project, name: name)
        var cluster: EdgeCluster?
        if let claimant = host?.consumerCluster {
            cluster = try await client.find(EdgeCluster.self, namespace: project, name: claimant)
        }
        if let blocker = host?.installationBlocker(in: cluster) { throw UserFacingError(blocker) }
        let (hasKey, isRestarted) = (
            (host?.publicKeyDigest ?? host?.signingRequestDigest) != nil, via != nil && host?.bmc != nil
        )
        guard !hasKey || isConfirmed else {
            throw UserFacingError(
                "\(name) is installed, and its disk may have the last copy of some data",
                hint: "to erase it, pass --confirm \(name). If that disk has left the machine, revoke the host and "
                    + "choose a new name instead: Kubernetes would keep accepting the certificates on the disk")
        }
        guard hasMAC || isRestarted else {
            throw UserFacingError(
                "\(name) has no way to its installer",
                hint: "list it as \(name)=MAC, or give it an EdgeHost with spec.bmc and pass --via")
        }
        targets[name] = Target(token: token, hasMAC: hasMAC, isRestarted: isRestarted, hasKey: hasKey)
    }

    func perform(_ order: InstallOrder, within limit: Duration) async throws {
        var failure: (any Error)?
        do {
            for (name, target) in targets {
                var token = RegistrationToken(namespace: project, name: target.token.id)
                (token.secretDigest, token.expires) = (target.token.secretDigest, context.time.now + limit)
                (token.approves, token.maxUses) = (true, 1)
                token.hostNames = [name]
                _ = try await client.create(token, by: ObjectApplier.fieldManager)
            }
            let (events, continuation) = AsyncStream<InstallEvent>.makeStream()
            try await runTogether([
                { try await serve(order) { continuation.yield($0) } },
                { for await event in events { try await handle(event) } }, { try await wait(for: limit) },
            ])
        } catch {
            failure = error
        }
        // Whatever fails here, as after Ctrl-C, expires or does no harm.
        for (name, target) in targets {
            // After a failure, a machine that has been written still needs its token.
            if failure == nil {
                _ = try? await client.delete(RegistrationToken.key(namespace: project, name: target.token.id))
            }
            if !target.hasMAC { _ = try? await connection.power("eject", of: name, via: via, context) }
        }
        try? await allowInstaller(nil)
        if let failure { throw failure }
        try Task.checkCancellation()
    }

    private func allowInstaller(_ digest: String?) async throws {
        guard listen == nil, let via else { return }
        let value = digest.map { JSONValue.string($0) } ?? .null
        _ = try await client.amend(EdgeHost.key(namespace: project, name: via)) { _ in
            ["metadata": ["annotations": [EdgeHost.servedInstallerAnnotation: value]]]
        }
    }

    private func serve(_ order: InstallOrder, report: @escaping @Sendable (InstallEvent) -> Void) async throws {
        if let listen {
            var server = InstallServer(
                address: listen, directory: context.absolute(".corbel-installer"), files: context.files,
                commands: SubprocessRunner(), time: context.time, random: context.random,
                logger: Logger(label: "corbel") { _ in SwiftLogNoOpLogHandler() })
            server.reservedShare = 0
            return try await server.run(order, from: connection.registry, report: report)
        }
        try await allowInstaller(order.installer.file.digest.description)
        let neighbour = try await connection.connect(to: "install", of: via ?? "", [], context)
        try await neighbour.send(line: order.json)
        for try await line in neighbour.lines() { InstallEvent(json: line).map(report) }
        try Task.checkCancellation()
        throw UserFacingError("the connection to \(via ?? "") has ended", hint: "run the command again")
    }

    private func handle(_ event: InstallEvent) async throws {
        switch event {
        case .downloading(let percent):
            context.progress.event("\(listen ?? via ?? "") has \(percent)% of the installer")
        case .serving(let urls):
            for (name, target) in targets.sorted(by: { $0.key < $1.key }) {
                guard target.isRestarted else {
                    context.progress.event("\(name): switch the machine on, and let it boot from the network")
                    continue
                }
                context.progress.event("\(name): restarting it from \(target.hasMAC ? "the network" : "a virtual CD")")
                try await connection.power(
                    "install", of: name, via: via, image: target.hasMAC ? nil : urls[name], context)
                try await forgetKey(of: name)
            }
        case .reading(let name):
            guard let target = targets[name] else { return }
            context.progress.event("\(name): reading the installer; installing and restarting take a few minutes")
            if !target.isRestarted { try await forgetKey(of: name) }
        }
    }

    /// Only once the old agent has stopped, which would otherwise bind the name to its key again.
    private func forgetKey(of name: String) async throws {
        guard targets[name]?.hasKey == true else { return }
        _ = try await connection.connect(to: "forget-key", of: name, [], context).onlyLine()
    }

    private func wait(for limit: Duration) async throws {
        let deadline = context.time.uptime + limit
        var pending = targets
        while !pending.isEmpty {
            guard context.time.uptime < deadline else {
                throw UserFacingError(
                    "\(pending.keys.sorted().joined(separator: ", ")) did not register within \(limit.goNotation)",
                    hint: "the installer says why on the machine's screen, which its BMC shows")
            }
            try await context.time.sleep(for: .seconds(2))
            for (name, target) in pending {
                let host = try await client.find(EdgeHost.self, namespace: project, name: name)
                guard host?.registrationToken == target.token.id, host?.certificateExpiry != nil else { continue }
                context.progress.event("\(name): registered")
                pending[name] = nil
            }
        }
    }
}
