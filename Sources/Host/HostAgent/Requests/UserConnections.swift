import CorbelAPI
import Effects
import HostStorage
import HubConnection
import HubSync
import Logging
import SiteServices

/// Connects users to the API servers of this host's site, or to the host's own services, through the hub.
///
/// The connections to the site lead only to the host's balancer. TLS runs between the user and the API server.
struct UserConnections: Sendable {
    /// The host's EdgeHost.
    let host: ObjectKey
    let record: StateStore
    let effects: HostEffects
    let hub: HubLink
    let access: SiteAccess
    let neighbours: NeighbourServices
    let logger: Logger

    /// Opens this host's end of the connection that the hub has offered, and forwards it until it ends.
    func serve(cluster: String, id: String) async {
        do {
            guard try await access.isControlPlaneHost() else { return }
            let key = EdgeCluster.key(namespace: host.namespace, name: cluster)
            let connection = try await hub.connection(forUserOf: key, id: id)
            try await effects.balancer.forward(connection, to: access.balancer)
        } catch {
            // Usually another host was faster. Otherwise, the user notices a broken connection.
            logger.debug("a user's connection ended", metadata: ["cluster": "\(cluster)", "error": "\(error)"])
        }
    }

    func serve(_ service: HostService, id: String) async {
        do {
            let user = try await hub.connection(forUserOf: host, id: id)
            let diagnostics = HostDiagnostics(directory: record.directory, effects: effects)
            switch service {
            case .shell(let name):
                try await HostShell(record: record, effects: effects, logger: logger).serve(user, of: name)
            case .journal(let query): try await JournalReader(query: query, effects: effects).serve(user)
            case .diagnosis: try await user.sendAll(diagnostics.diagnosis().json.encoded)
            case .processes:
                try await user.sendAll(ProcessSampler(files: effects.files, time: effects.time).measure().json.encoded)
            case .power: try await neighbours.switchPower(for: user)
            case .install: try await neighbours.install(for: user)
            case .start(let unit):
                logger.notice("starting a unit at a user's request", metadata: ["unit": "\(unit)"])
                try await user.sendAll(Array(diagnostics.failure(toStart: unit).utf8))
            }
        } catch {
            logger.debug("a user's connection ended", metadata: ["error": "\(error)"])
        }
    }
}
