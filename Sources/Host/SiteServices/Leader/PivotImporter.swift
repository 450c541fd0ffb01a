public import Components
import ControlLoop
import ControllerRuntime
import CorbelAPI
import Effects
public import HostStorage
public import HubConnection
import HubSync
public import Logging
import ResourceClient

/// The site's side of the pivot, on a control-plane host: fetches the bundle that the hub has sealed, writes it to
/// the site's API server, and reports. `PivotImport` derives every step from the current state, so a crash anywhere
/// is followed by the same step again.
public struct PivotImporter: Component {
    public let name = "pivot"
    public let deadline = PassDeadline.longWork
    /// The kinds that a bundle may contain.
    private static let kinds = PivotBundle.movedKinds + [EdgeCluster.groupKind, ClusterRevision.groupKind]

    let registration: HostRegistrationRecord
    let configuration: AgentConfiguration
    let hub: HubLink
    let machine: MachineLink
    let access: SiteAccess
    let logger: Logger

    var written: [Mutation] = []
    var last: PivotStatus?
    /// The number of passes that have found `last`.
    var polls = 0
    /// The session's number of resyncs when `last` was read.
    var resyncs = 0
    /// The error of the last attempt, which lasts through the passes that make none.
    var failure: (any Error)?

    public init(
        registration: HostRegistrationRecord, configuration: AgentConfiguration, hub: HubLink, machine: MachineLink,
        access: SiteAccess, logger: Logger
    ) {
        self.registration = registration
        self.configuration = configuration
        self.hub = hub
        self.machine = machine
        self.access = access
        self.logger = logger
    }

    public var interval: Duration? { .seconds(last?.awaitsSite == true ? 2 : 5) }
    public var inputs: [Input] { [hub.session.changesAtHub] }

    public mutating func reconcile() async throws {
        let current = hub.session.value.cache.resyncs
        // After a pivot, the cluster is not read again with each report of its site. Only a restore or a force-detach
        // matters then, which causes a resync, or a reset, after which the host may soon belong to another cluster.
        if last?.step == .deleted, current == resyncs, try await access.isControlPlaneHost() { return }
        let pivot = try await currentPivot()
        (polls, last, resyncs) = (pivot == last ? polls + 1 : 1, pivot, current)
        guard pivot?.awaitsSite == true else { return }
        if Self.isAttempt(polls) {
            var written = written
            do {
                var isFirst = true
                while try await step(&written, definesKinds: isFirst) { isFirst = false }
                failure = nil
            } catch {
                failure = error
            }
            self.written = written
        }
        if let failure { throw failure }
    }

    /// Whether this poll fetches the bundle, which may be large, and which the site may keep rejecting. While the pivot
    /// is unchanged, only polls 1, 2, 4, 8, 16 and every 32nd do.
    ///
    /// - Parameter polls: The number of polls that found this state of the pivot, including this one.
    private static func isAttempt(_ polls: Int) -> Bool { polls.nonzeroBitCount == 1 || polls.isMultiple(of: 32) }

    /// Returns the pivot of the host's cluster.
    private func currentPivot() async throws -> PivotStatus? {
        guard try await access.administrator() != nil else {
            // The host may have been reset during a pivot that was aborted, and has to report that.
            await machine.hold(false)
            return nil
        }
        guard let name = try await clusterName() else { return nil }
        let key = EdgeCluster.key(namespace: registration.namespace, name: name)
        let status = PivotStatus(of: EdgeCluster(try await hub.cachingClient().get(key)))
        if status?.isUnderWay != true { await machine.hold(false) }
        return status
    }

    /// Runs one step. Returns whether another may follow at once.
    ///
    /// - Parameters:
    ///   - written: The mutations that were written last. If the same ones are due again, they had no effect, and an
    ///     immediate retry would not help.
    ///   - definesKinds: Whether to check the site's CustomResourceDefinitions, which takes longer than the rest.
    private func step(_ written: inout [Mutation], definesKinds: Bool) async throws -> Bool {
        guard let unmapped = try await access.unmappedAdministrator(),
            let cluster = try await clusterName(), let sealed = try await fetch(cluster)
        else { return false }
        let bundle = PivotBundle(json: sealed["bundle"] ?? [:])
        try check(bundle, of: cluster)
        let edgeCluster = EdgeCluster(json: sealed["cluster"] ?? [:])
        await machine.hold(PivotStatus(of: edgeCluster)?.isUnderWay ?? false)
        let site = access.inProject(unmapped)
        if definesKinds {
            try await SiteKinds(site: site, logger: logger).define()
            try await NamespaceMigrator(project: registration.namespace, site: unmapped).adoptNewSite()
        }
        let held = try await snapshot(of: site, namespace: edgeCluster.namespace)
        guard let pivot = PivotImport(bundle: bundle, cluster: edgeCluster, site: held) else { return false }
        let epoch = sealed["bundle", "epoch"] ?? 0
        switch pivot.next {
        case .write(let mutations):
            // Check all of them before the first write, so that no part of a forged bundle stays at the site.
            if let key = await hub.revisionKey { for mutation in mutations { try key.check(mutation) } }
            let writer = MutationWriter(client: site, manager: "pivot")
            for mutation in mutations { try await writer.write(mutation) }
            logger.info("imported objects", metadata: ["cluster": "\(cluster)", "count": "\(mutations.count)"])
            defer { written = mutations }
            return mutations != written
        case .report(let digest): try await report(["epoch": epoch, "importedDigest": .string(digest)], cluster)
        case .reportRelease: try await report(["epoch": epoch, "released": true], cluster)
        case .wait(let wait):
            logger.info("the pivot is waiting", metadata: ["cluster": "\(cluster)", "reason": "\(wait.message)"])
        case .finished: break
        }
        return false
    }

    private func clusterName() async throws -> String? {
        EdgeHost(try await hub.cachingClient().get(registration.key)).consumerCluster
    }

    private func url(_ cluster: String) -> String {
        "\(configuration.hubURL)/pivot/v1alpha1/\(registration.namespace)/\(cluster)"
    }

    /// Returns what the hub has sealed; `nil` if it has not yet.
    private func fetch(_ cluster: String) async throws -> JSONValue? {
        let response = try await hub.httpClient().send(HTTPRequest("GET", url(cluster)), limit: 64 << 20)
        if response.status == 404 || response.status == 403 { return nil }
        let json = try JSONValue(parsing: response.body, limits: JSONLimits(bytes: 64 << 20, values: 16 << 20))
        guard response.status == 200 else { throw StatusError(json: json) }
        return json
    }

    private func report(_ body: JSONValue, _ cluster: String) async throws {
        let headers = [HTTPRequest.Header("Content-Type", "application/json")]
        let response = try await hub.httpClient().send(
            HTTPRequest("POST", url(cluster), headers: headers, body: body.encoded), limit: 1 << 20)
        guard response.status == 200 else { throw StatusError(json: try JSONValue(parsing: response.body)) }
        logger.notice(
            "reported the pivot's progress", metadata: ["cluster": "\(cluster)", "report": "\(body.encodedText)"])
    }

    /// Rejects objects that never move to a site, and revisions of other clusters. Everything in a bundle is created
    /// with the administrator's permissions.
    private func check(_ bundle: PivotBundle, of cluster: String) throws {
        for object in bundle.copied + bundle.moved
        where !Self.kinds.contains(object.groupKind) || object.namespace != registration.namespace
            || object.hasKind(ClusterRevision.groupKind) && ClusterRevision(object).clusterName != cluster
        {
            throw StatusError(.invalid, "the pivot bundle contains \(object.key), which is not part of the cluster")
        }
    }

    private func snapshot(of site: any ResourceClient, namespace: String) async throws -> Snapshot {
        var snapshot = Snapshot()
        for kind in Self.kinds {
            for object in try await site.list(kind, ListOptions(namespace: namespace)).items { snapshot.insert(object) }
        }
        for object in try await site.list(Namespace.groupKind, ListOptions()).items { snapshot.insert(object) }
        return snapshot
    }
}
