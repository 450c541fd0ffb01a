import Components
import CorbelAPI
import Distributions
import Effects
import HostStateMachine
import HostStorage
import HubConnection
import HubSync
import LocalHubs
import LocalUI
import SiteServices
import WebUI

/// What the local UI reads.
extension AgentHost {
    private static let systemUnits = ["systemd-networkd", "systemd-resolved", ChronyConfiguration.unit]

    private var accounts: SystemAccounts { SystemAccounts(commands: effects.commands, time: effects.time) }

    func account(named name: String) async throws -> LocalAccount? { try await accounts.account(named: name) }

    func verify(password: String, of account: LocalAccount) async throws -> Bool {
        try await accounts.verify(password: password, of: account)
    }

    func status() async -> LocalStatus {
        let known = state.value
        let report = await known.link?.report
        let machine = await known.link?.machine
        let verdict = await known.link?.verdict
        var host = EdgeHost(name: configuration.name)
        host.address = configuration.address
        host.consumerCluster = machine?.clusterName
        host.slots = report?.slotStatus ?? known.slots
        host.inventory = known.hardware
        host.inventory.imageRoomBytes = try? await record.imageRoom()
        host.updateHold = known.hold?.isActive(at: effects.time.now) == true ? known.hold : nil
        let version = report?.running?.kubernetesVersion ?? ""
        let isMember = (try? await record.hasSettings()) == true
        var status = LocalStatus(host: host)
        status.parts = [
            LocalStatus.Line("Agent", activity(report, machine)), LocalStatus.Line("Hub", connection),
            LocalStatus.Line(
                "Kubernetes", kubernetes(version, verdict, isStarting: report == nil && (isMember || known.link != nil))
            ),
        ]
        status.hubURL = configuration.hubURL
        status.canPair = known.link == nil && !configuration.isLocallyManaged
        status.pairingCode = known.pairingCode
        status.approvalURL = known.registration?.approvalURL
        status.isHoldPending = !version.isEmpty && machine?.updateHold != host.updateHold
        status.disruption = machine?.ownDisruption
        status.isOfControlPlane = machine?.role == .controlPlane
        status.forbidsShells = await (try? effects.files.exists(record.path(of: .shellBan))) == true
        status.logUnits = await logUnits()
        return status
    }

    private func activity(_ report: HostReport?, _ machine: HostMachine?) -> DisplayStatus {
        if let failure = state.value.resetFailure { return DisplayStatus(.danger, "The reset failed", detail: failure) }
        guard state.value.link != nil else {
            return DisplayStatus(.neutral, "Waiting", detail: "The host gets its tasks from a hub or from its site.")
        }
        guard let report else {
            return DisplayStatus(.progress, "Starting", detail: "It waits for the boot's stages and image import.")
        }
        guard let task = report.task, task.phase != .done else {
            return DisplayStatus(.success, "Idle", detail: "The host has no task.")
        }
        var notes = [task.message]
        if let assigned = machine?.task, assigned.id == task.id, let target = assigned.target {
            notes.append("its cluster moves to \(target.revision), with the OS image \(target.osVersion)")
        }
        if let progress = task.progress { notes.append("\(progress) %") }
        if let since = task.since { notes.append("since \(since.dateAndTime)") }
        return DisplayStatus(
            task.phase.isFinal ? .warning : .progress, "\(task.type?.rawValue ?? "Task"): \(task.phase.rawValue)",
            detail: notes.filter { !$0.isEmpty }.joined(separator: "; "))
    }

    private var connection: DisplayStatus {
        if configuration.hubURL.isEmpty {
            let advice = "Pair the host in its local UI. A new host also reads the site's cidata at each boot."
            return DisplayStatus(.attention, "Not paired", detail: advice)
        }
        if let localHub, localHub.status.role == nil {
            let advice = "Under Cluster in the local UI, start the hub or link this host."
            return DisplayStatus(.attention, "Not linked", detail: advice)
        }
        guard state.value.link != nil else {
            // A host that has registered before reports no steps of a registration.
            guard let registration = state.value.registration else { return DisplayStatus(.progress, "Connecting") }
            var detail = registration.title
            if case .failed(_, let message) = registration.state { detail += ": \(message)" }
            return DisplayStatus(.attention, "Not registered", detail: detail)
        }
        let session = hub.session.value
        if let failure = session.failure { return DisplayStatus(.warning, "Unreachable", detail: failure.message) }
        guard session.hostVersion != nil else { return DisplayStatus(.progress, "Connecting", detail: hub.url) }
        guard case .failing = session.reachability else { return DisplayStatus(.success, "Connected", detail: hub.url) }
        return DisplayStatus(.warning, "Connected", detail: "\(hub.url), but only through another host")
    }

    private func kubernetes(_ version: String, _ verdict: HealthVerdict?, isStarting: Bool) -> DisplayStatus {
        if version.isEmpty, !isStarting { return DisplayStatus(.neutral, "Not installed") }
        guard let verdict, !isStarting else { return DisplayStatus(.neutral, "Not checked yet") }
        if verdict == .healthy { return DisplayStatus(.success, "Healthy", detail: version) }
        return DisplayStatus(.danger, "Unhealthy", detail: "\(version); \(verdict.description)")
    }

    func network() async throws -> LocalNetwork {
        let pending = edit.value
        let stored = await site.record()
        var network = LocalNetwork()
        network.own = await site.ownProperties()
        network.assignment = stored.confirmed
        if pending == nil { network.failure = stored.localOutcome.message }
        if let pending, pending.keeps != false {
            network.assignment.local = pending.properties
            network.timeToConfirm = max(.zero, pending.deadline - effects.time.uptime)
        }
        let interfaces = try await NetworkInterfaces(effects: effects).query(["-details", "address", "show"]) ?? []
        network.interfaces = interfaces.compactMap { line(of: $0) }
        return network
    }

    /// Returns `nil` for loopback and for the interfaces of the pod network.
    private func line(of interface: JSONValue) -> LocalStatus.Line? {
        let entries = (interface["addr_info"]?.arrayValue ?? []).filter { $0["scope"] == "global" }
        let addresses = entries.map { "\($0["local"]?.stringValue ?? "")/\($0["prefixlen"]?.intValue ?? 0)" }
        let kind = interface["linkinfo", "info_kind"]?.stringValue ?? "port"
        let isOwn = addresses.contains { $0.hasPrefix(configuration.address + "/") }
        guard interface["link_type"] == "ether", isOwn || ["port", "vlan", "bond"].contains(kind) else { return nil }
        let isUp = interface["flags"]?.stringList?.contains("LOWER_UP") == true
        let detail = (addresses + [interface["address"]?.stringValue ?? ""]).joined(separator: ", ")
        return LocalStatus.Line(
            interface["ifname"]?.stringValue ?? "",
            DisplayStatus(isUp ? .success : .neutral, isUp ? "Up" : "Down", detail: detail))
    }

    func checkConnection(to url: String) async throws -> [LocalStatus.Line] {
        let ca = url == hub.url ? try? await hub.caBundle() : nil
        return try await check(of: url).steps(trusting: ca)
    }

    /// Returns a check with the properties that are in effect, so that a user can test a change before keeping it.
    func check(of url: String) async -> ConnectivityCheck {
        let stored = await site.record()
        let properties = (stored.trial ?? stored.confirmed).laidForHub(over: await site.ownProperties())
        let isLocal = configuration.isLocallyManaged && url == hub.url
        return ConnectivityCheck(url: url, site: isLocal ? SiteProperties() : properties, effects: effects)
    }

    private func logUnits() async -> [String] {
        let distribution = (try? await effects.files.installedDistribution()) ?? Distributions.default
        var units = ["corbel-agent"] + (configuration.isLocallyManaged ? LocalHub.units : [])
        for case .unit(let unit, _) in distribution.logSources { units.append(unit) }
        return units + Self.systemUnits
    }

    func log(of unit: String) async -> String {
        // The name becomes part of a line of the shell.
        guard await logUnits().contains(unit) else { return "" }
        let line = "journalctl --no-pager --output=short-iso --lines=300 --unit=\(unit)"
        return await effects.commands.maskedOutput(of: line, limit: 100_000)
    }

    func diagnostics() async -> [String: String] {
        let logs = HostLogs(name: configuration.name, report: await state.value.link?.report, effects: effects)
        var lines = await status().parts
        if !hub.url.isEmpty { lines += (try? await checkConnection(to: hub.url)) ?? [] }
        var files = ["logs.txt": await logs.text(ofLast: 86_400)]
        files["state.txt"] = CredentialMask.mask(
            lines.map { "\($0.name): \($0.status.label). \($0.status.detail)\n" }.joined())
        let hubUnits: [String] = configuration.isLocallyManaged ? LocalHub.units : []
        for unit in Self.systemUnits + hubUnits { files["\(unit).txt"] = await log(of: unit) }
        if await state.value.link?.machine?.role == .controlPlane {
            files["site.txt"] = await SiteState(effects: effects).text()
        }
        return files
    }

    func qrCode(of text: String) async -> [UInt8]? {
        try? await effects.commands.output(of: "qrencode", ["--type=SVG", "--output=-"], input: Array(text.utf8))
    }
}
