import Components
import CorbelAPI
import Effects
import HostStorage
import Logging
import ResourceClient

/// Keeps the DNS name of `controlPlaneEndpoint` at the addresses of the ready API servers, while this host leads its
/// site, and reports the result in `status.dynamicDNS`.
struct EndpointPublisher: Component {
    let name = "dynamic DNS"
    private static let interval = Duration.seconds(2)
    /// The time after which a failed update is sent again.
    private static let retryInterval = Duration.seconds(30)
    /// The time after which an accepted update is sent again, since the name server may have lost the records.
    private static let refreshInterval = Duration.seconds(300)

    private let host: ObjectKey
    private let site: any ResourceClient
    private let hub: @Sendable () async -> any ResourceClient
    private let directory: SiteDirectory
    private let effects: HostEffects
    private let logger: Logger
    /// The last update that this leader has sent, and the uptime at which it is due again.
    private var sent: (update: DNSUpdate, due: Duration)?
    private var status: DynamicDNS.Status?
    private(set) var interval: Duration? = Self.interval

    /// - Parameter host: The key of this host's EdgeHost.
    init(
        host: ObjectKey, site: any ResourceClient, hub: @escaping @Sendable () async -> any ResourceClient,
        directory: SiteDirectory, effects: HostEffects, logger: Logger
    ) {
        self.host = host
        self.site = site
        self.hub = hub
        self.directory = directory
        self.effects = effects
        self.logger = logger
    }

    mutating func reconcile() async throws { interval = try await pass() ? Self.interval : Self.retryInterval }

    /// Sends an update if one is due, and returns whether the cluster has a dynamic name.
    mutating func pass() async throws -> Bool {
        let atSite = try await site.list(EdgeCluster.self, namespace: host.namespace).first { $0.isAtSite }
        // Until the pivot, only the hub has the cluster and its Secret, and it accepts no status from the site.
        let owner = atSite == nil ? await hub() : site
        var cluster = atSite
        if cluster == nil, let name = EdgeHost(try await owner.get(host)).consumerCluster {
            cluster = try await owner.find(EdgeCluster.self, namespace: host.namespace, name: name)
        }
        let network = cluster?.network
        if let settings = network?.dynamicDNS, let name = network?.controlPlaneEndpoint?.host {
            if status == nil { status = cluster?.dynamicDNSStatus }
            let secret = try await owner.find(
                Secret.self, namespace: host.namespace, name: settings.keyFrom?.name ?? "")
            try await publish(name, settings, secret)
        } else {
            // The link does not copy the removal of a field, so an earlier status is emptied.
            status = cluster?.dynamicDNSStatus == nil ? nil : DynamicDNS.Status()
            sent = nil
        }
        if var reported = atSite, reported.dynamicDNSStatus != status {
            reported.dynamicDNSStatus = status
            _ = try await site.updateStatus(reported, by: "corbel-agent")
        }
        return network?.dynamicDNS != nil
    }

    private mutating func publish(_ name: String, _ settings: DynamicDNS, _ secret: Secret?) async throws {
        let key: TSIGKey
        do {
            key = try TSIGKey(secret, named: settings.keyFrom?.name ?? "")
        } catch {
            sent = nil
            return record(failure: error.message, of: name)
        }
        let addresses = await directory.addresses(published: (status?.addresses ?? []).compactMap { IPAddress($0) })
        guard !addresses.isEmpty else { return }
        let update = DNSUpdate(name: name, addresses: addresses, settings: settings, key: key)
        if let sent, sent.update == update, effects.time.uptime < sent.due { return }
        let failure = try await update.send(with: effects.commands)
        sent = (update, effects.time.uptime + (failure == nil ? Self.refreshInterval : Self.retryInterval))
        if let failure { return record(failure: failure, of: name) }
        let accepted = DynamicDNS.Status { $0.addresses = addresses.map(\.description) }
        if accepted != status {
            logger.notice(
                "updated the endpoint's DNS name", metadata: ["name": "\(name)", "addresses": "\(addresses)"])
        }
        status = accepted
    }

    private mutating func record(failure: String, of name: String) {
        var failed = status ?? DynamicDNS.Status()
        if failed.failure != failure {
            logger.warning(
                "cannot update the endpoint's DNS name", metadata: ["name": "\(name)", "error": "\(failure)"])
        }
        failed.failure = failure
        status = failed
    }
}
