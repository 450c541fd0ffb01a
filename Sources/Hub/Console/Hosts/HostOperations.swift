import ClusterControllers
import CorbelAPI
import Effects
import HTML
import HostRegistration
import Operations
import Planning
import Reports
import ResourceClient
import Revisions
import WebUI

/// Restart, shutdown, reset, maintenance, revocation and deletion. The page of each says what it will cause.
enum HostOperations {
    static func restartPage(_ context: PageContext, staysOff: Bool) async throws -> any Page {
        let frame = try await HostFrame(context)
        let effects = try await HostConsequences(of: frame.host, context).restart(staysOff: staysOff)
        let plan = try await plan(of: frame.host, context)
        return confirmation(staysOff ? "Shut down" : "Restart", effects + plan, frame, context.form) {
            HTML.hidden("boot", frame.host.bootID ?? "")
            context.form.checkbox("force", "Force it", hint: DisruptionRequest.forceWarning)
        }
    }

    static func restart(_ context: PageContext, staysOff: Bool) async throws -> Submission {
        let host = try await context.read(EdgeHost.self)
        try host.checkReceivesRequests()
        let bootID = try host.bootToEnd()
        // A form that is sent twice must not restart the host twice.
        guard context.form["boot"] == bootID else {
            throw FormError(
                "The host has restarted since you opened this page. Submit again to take it down once more.")
        }
        let request = HostRequest.restart(
            endingBoot: bootID, staysOff: staysOff, isForced: context.form.isChecked("force"),
            id: context.services.random.uuid(), expires: context.now + DisruptionRequest.usualLifetime)
        return submission([.patch(host.key, request.patch)], host, host.requestDelivery + ".")
    }

    private static func plan(of host: EdgeHost, _ context: PageContext) async throws -> [String] {
        try await context.client.disruptionPlan(of: host, planning: context.planning, now: context.now)?.lines ?? []
    }

    static func resetPage(_ context: PageContext) async throws -> any Page {
        let frame = try await HostFrame(context)
        let effects = [
            "A host needs this only if it still runs a cluster that the hub does not know it in.",
            "The host deletes its pods and its copy of the datastore without a drain, and reboots.",
            "It stays registered, and keeps its snapshots.",
        ]
        return confirmation("Reset", effects, frame, context.form) { context.form.confirmation(of: frame.host.name) }
    }

    static func reset(_ context: PageContext) async throws -> Submission {
        let host = try await context.read(EdgeHost.self)
        try host.checkReceivesRequests()
        try context.form.requireConfirmation(of: host.name)
        let request = HostRequest.reset(
            id: context.services.random.uuid(), expires: context.now + HostRequest.usualLifetime)
        return submission([.patch(host.key, request.patch)], host, host.requestDelivery + ".")
    }

    static func maintenancePage(_ context: PageContext) async throws -> any Page {
        let frame = try await HostFrame(context)
        let consequences = try await HostConsequences(of: frame.host, context)
        if frame.host.isInMaintenance {
            return confirmation("End maintenance of", consequences.endOfMaintenance, frame, context.form, .primary) {}
        }
        let effects = try await consequences.maintenance + plan(of: frame.host, context)
        return confirmation("Start maintenance of", effects, frame, context.form, .primary) {
            HTML.hidden("start", "yes")
        }
    }

    static func setMaintenance(_ context: PageContext) async throws -> Submission {
        let (host, starts) = (try await context.read(EdgeHost.self), context.form.isChecked("start"))
        let patch = EdgeHost.mergePatch { $0.isInMaintenance = starts }
        return submission(
            [.patch(host.key, patch)], host, "\(host.name) is \(starts ? "" : "no longer ")in maintenance.")
    }

    static func revocationPage(_ context: PageContext) async throws -> any Page {
        let (frame, form) = (try await HostFrame(context), context.form)
        let (project, name) = (frame.host.namespace, frame.host.registrationToken ?? "")
        var effects = try await HostConsequences(of: frame.host, context).revocation
        var fields = [form.confirmation(of: frame.host.name)]
        if await context.may("patch", RegistrationToken.self, in: project, name: name) {
            if try await context.find(RegistrationToken.self, in: project, name: name)?.state(at: context.now) == .valid
            {
                let hint = "It is still valid, and may have been stolen too. Other new machines may still need it."
                fields.insert(form.checkbox("token", "Also revoke its registration token \(name)", hint: hint), at: 0)
            }
        } else if !name.isEmpty {
            effects.append("Its token `\(name)` may still be valid. If that was stolen too, tell an administrator.")
        }
        return confirmation("Revoke", effects, frame, form) { HTML(fields) }
    }

    static func revoke(_ context: PageContext) async throws -> Submission {
        let host = try await context.read(EdgeHost.self)
        try context.form.requireConfirmation(of: host.name)
        var patch = EdgeHost.mergePatch { $0.isRevoked = true }
        patch["metadata", "annotations", Annotation.confirmDataLoss] = .string(host.name)
        var writes = [Write.patch(host.key, patch)]
        if context.form.isChecked("token"), let name = host.registrationToken {
            let key = RegistrationToken.key(namespace: host.namespace, name: name)
            writes.append(.patch(key, RegistrationToken.mergePatch { $0.isRevoked = true }))
        }
        return submission(writes, host, "\(host.name) is revoked.")
    }

    static func deletionPage(_ context: PageContext) async throws -> any Page {
        let frame = try await HostFrame(context)
        let effects = try await HostConsequences(of: frame.host, context).deletion
        return confirmation("Delete", effects, frame, context.form) { context.form.confirmation(of: frame.host.name) }
    }

    static func delete(_ context: PageContext) async throws -> Submission {
        let host = try await context.read(EdgeHost.self)
        try context.form.requireConfirmation(of: host.name)
        return Submission([.delete(host.key)], then: .redirect(ConsolePath.hosts, notice: "\(host.name) is deleted."))
    }

    private static func confirmation(
        _ verb: String, _ effects: [String], _ frame: HostFrame, _ form: FormState, _ style: ButtonStyle = .danger,
        @HTMLBuilder fields: () -> HTML
    ) -> any Page {
        let title = "\(verb) \(frame.host.name)"
        return frame.form(title) {
            form.render(submit: title, style: style, cancel: frame.path) {
                HTML.consequences(effects) { fields() }
            }
        }
    }

    private static func submission(_ writes: [Write], _ host: EdgeHost, _ notice: String) -> Submission {
        Submission(writes, then: .redirect(ConsolePath.host(host), notice: notice))
    }
}
