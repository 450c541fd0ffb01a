import Components
import CorbelAPI
import Effects
import HostInstaller
import HostStateMachine
import HostStorage
import LocalHubs
import LocalUI
import ResourceClient
import Revisions
import SiteServices

/// What the local UI changes.
extension AgentHost {
    func perform(_ change: LocalChange) async throws {
        switch change {
        case .tryProperties(let properties): try await startTrial(of: properties)
        case .endTrial(let keeps): try await endTrial(keeps: keeps)
        case .setClock(let time): try await clock.set(time)
        case .pair(let pairing): try await pair(pairing)
        case .hold(let hold): try await save(hold)
        case .forbidShells(true): try await effects.files.writeDurably(record.path(of: .shellBan), [], mode: 0o600)
        case .forbidShells(false): try await effects.files.remove(record.path(of: .shellBan))
        case .reboot(let isForced, let staysOff):
            if !isForced, try await submit(staysOff ? .powerOff : .restart) { return }
            state.change { $0.restart = .machine(staysOff: staysOff) }
        case .shutDownSite(let shutdown): try await record.request(shutdown, endingBoot: effects.power.bootID())
        case .reset(let isForced):
            if await state.value.link?.report?.isOnTrial == true {
                throw StatusError(.conflict, "A new OS image is on trial. Wait until it is committed or rolled back.")
            }
            if !isForced { try await checkDowntime() }
            try await HostReset(host: self).request()
            state.change { $0.restart = .agent }
        }
    }

    func startStandbyHub(for user: String) async throws -> String {
        guard await state.value.link?.machine?.role == .controlPlane else {
            throw StatusError(.conflict, "Use the local UI of a control-plane host of the cluster.")
        }
        return try await StandbyHub(configuration, effects: effects, logger: logger).start(for: user)
    }

    func disruptionPlan() async -> [String] {
        guard (try? await record.hasSettings()) == true else {
            return ["The host is in no cluster, and goes down at once."]
        }
        let lines = (try? await plan())?.lines ?? ["The cluster's API does not respond, so only force takes it down."]
        return ["The host waits for its turn, and is drained first."] + lines
    }

    private func plan() async throws -> DisruptionPlan? {
        guard let owner = await state.value.link?.owner(), let name = await state.value.link?.machine?.clusterName,
            let cluster = try await owner.client.find(EdgeCluster.self, namespace: owner.namespace, name: name)
        else { return nil }
        let members = try await owner.client.list(HostMachine.self, namespace: owner.namespace).map { machine in
            var host = EdgeHost(name: machine.hostName)
            host.updateHold = machine.updateHold
            return host
        }
        var site = SiteWorkloads(omittedBecause: "only a control-plane host may read them")
        if let administrator = try await state.value.access?.unmappedAdministrator() {
            site = try await WorkloadReporter(site: administrator).report()
        }
        return DisruptionPlan(of: configuration.name, in: cluster, members: members, site: site, now: effects.time.now)
    }

    private func submit(_ reason: DisruptionRequest.Reason) async throws -> Bool {
        let request = DisruptionRequest(
            reason, id: effects.random.uuid(), endingBoot: try await effects.power.bootID(),
            expires: effects.time.now + DisruptionRequest.usualLifetime)
        do {
            return try await power.submit(request)
        } catch {
            throw Self.refusal("\(error)")
        }
    }

    private func checkDowntime() async throws {
        do {
            try await power.checkDowntime()
        } catch {
            throw Self.refusal("\(error)")
        }
        if let blocker = (try? await plan())?.blockers.first { throw Self.refusal(blocker) }
        guard let machine = await state.value.link?.machine,
            !machine.disruptions.contains(where: { $0.phase == .granted })
        else { return }
        guard let owner = await state.value.link?.owner(),
            let members = try? await owner.client.list(HostMachine.self, namespace: owner.namespace)
        else { throw Self.refusal("it is not drained, and its cluster does not respond") }
        guard members.contains(where: { $0.hostName != machine.hostName }) else { return }
        throw Self.refusal("it is not drained. Start its maintenance at the hub, or remove it from its pool")
    }

    private static func refusal(_ cause: String) -> StatusError {
        StatusError(.conflict, "The host has to stay up: \(cause). Try again later, or force it.")
    }

    private func startTrial(of properties: SiteProperties) async throws {
        // A trial would make the steps or the health checks of a task fail.
        if await state.value.link?.report?.task?.phase.isPastGate == true {
            throw StatusError(.conflict, "The host is running a task. Try again afterwards.")
        }
        let conflict = StatusError(.conflict, "Another change is on trial. Keep it, undo it, or wait for its end.")
        var preview = await trials.trial()
        guard preview.record.trial == nil else { throw conflict }
        _ = preview.handle(.edited(properties, isMember: try await trials.isMember()), now: .zero)
        let outcome = preview.record.localOutcome
        guard outcome.result != .refused else { throw StatusError(.invalid, outcome.message) }
        let deadline = effects.time.uptime + SiteTrial.confirmationTimeout
        let isAccepted = edit.change { edit -> Bool in
            guard edit == nil else { return false }
            edit = SiteTrials.Edit(properties: properties, deadline: deadline)
            return true
        }
        guard isAccepted else { throw conflict }
        // A change without an effect on the system needs no confirmation.
        if preview.record.trial == nil { await edit.wait { $0 == nil } }
    }

    private func endTrial(keeps: Bool) async throws {
        guard let pending = edit.value else { throw StatusError(.conflict, "No change is on trial any more.") }
        guard pending.isInEffect || !keeps else {
            throw StatusError(.conflict, "The change is not in effect yet. Confirm it again in a few seconds.")
        }
        edit.change { $0?.keeps = keeps }
        guard keeps else { return }
        await edit.wait { $0 == nil }
        let outcome = await site.record().localOutcome
        guard outcome.result == .applied else { throw StatusError(.conflict, "It was undone: \(outcome.message)") }
    }

    private func pair(_ pairing: HubPairing) async throws {
        let ca = try await check(of: pairing.url).ca(matching: pairing.fingerprint, setsClock: status().canPair)
        guard await status().canPair else {
            throw StatusError(.conflict, "The host has registered with a hub, or is managed locally.")
        }
        guard edit.value == nil else { throw StatusError(.conflict, "First keep or undo the change of the network.") }
        try await firstBoot.pair(pairing, ca: ca)
        try await AssignedHubStore(host: configuration, files: effects.files).remove()
        state.change { $0.restart = .agent }
    }

    private func save(_ hold: UpdateHold?) async throws {
        if let hold { try await record.write(hold) } else { try await record.remove(.updateHold) }
        state.change { $0.hold = hold }
        guard let link = state.value.link else { return }
        await link.record(updateHold: hold)
        // The next page says whether the cluster has it.
        try await runTogether([{ await link.deliverIfPossible() }, { try await effects.time.sleep(for: .seconds(3)) }])
    }
}
