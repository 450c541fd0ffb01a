public import Components
import CorbelAPI
import Effects
public import HostStorage
public import HubConnection
public import Logging
import ResourceClient

/// Keeps the host's ``SiteDirectory`` up to date: from the site itself, or from the hub if the site is unreachable. A
/// host that has yet to join can find the site only through the hub.
public struct SiteFinder: Component {
    public let name = "site finder"
    /// The time between two requests while no API server of the site is known.
    private static let searchInterval = Duration.seconds(3)
    /// The time between two requests after that, which is how soon a new API server is used.
    private static let interval = Duration.seconds(5)

    let registration: HostRegistrationRecord
    let hub: HubLink
    let directory: SiteDirectory
    let access: SiteAccess
    let logger: Logger

    public var interval: Duration? = Self.searchInterval
    public var inputs: [Input] { interval == Self.searchInterval ? [hub.session.changesAtHub] : [] }

    public init(
        registration: HostRegistrationRecord, hub: HubLink, directory: SiteDirectory, access: SiteAccess,
        logger: Logger
    ) {
        self.registration = registration
        self.hub = hub
        self.directory = directory
        self.access = access
        self.logger = logger
    }

    public mutating func reconcile() async throws {
        do {
            if try await !learnFromSite() { try await learnFromHub() }
        } catch let error as StatusError {
            // A host may not read its cluster while it joins or leaves.
            logger.debug("cannot look up the site's address", metadata: ["error": "\(error.message)"])
        }
        interval = await directory.servers().isEmpty ? Self.searchInterval : Self.interval
    }

    private func learnFromSite() async throws -> Bool {
        guard let site = try await access.host() else { return false }
        do {
            let clusters = try await site.list(EdgeCluster.self, namespace: registration.namespace)
            access.assignedHub.change { $0 = clusters.first?.assignedHub }
            // A reset may have cleared the directory in the meantime.
            guard let address = clusters.compactMap({ $0.site }).first, try await directory.caBundle() != nil else {
                return false
            }
            try await directory.learn(address)
            return true
        } catch let error as StatusError {
            // A spare is not reset when its cluster returns to a snapshot of 0.1.0.
            if error.reason == .forbidden { await directory.forgetNamespace() }
            if error.reason == .unauthorized {
                let certificate = try await hub.identity(trusting: []).certificate
                access.rejectedCertificate.change { $0 = certificate }
            }
            logger.debug("cannot read the site's address from the site", metadata: ["error": "\(error.message)"])
            return false
        }
    }

    private func learnFromHub() async throws {
        let client = await hub.cachingClient()
        let key = registration.key
        guard let name = EdgeHost(try await client.get(key)).consumerCluster else {
            return try await directory.forget()
        }
        let cluster = try await client.find(EdgeCluster.self, namespace: registration.namespace, name: name)
        if let address = cluster?.site { try await directory.learn(address) }
    }
}
