import APIMachinery
import CorbelAPI
import Effects
import KubeClient
import ResourceClient

/// Follows one object until a condition holds. Resumes after lost connections, and reads again what it missed.
struct Following: Sendable {
    let client: KubeClient
    let time: any TimeSource
    let progress: ProgressReporter
    /// `nil` for no limit.
    let timeout: Duration?
    /// Completes the message that the object "has not …" on a timeout, such as `been deleted`.
    var awaited = "reached the expected state"
    /// The failure to report on a timeout instead, if there is more to say.
    var late: CommandFailure?
    /// What the status line says is awaited; by default, the name of the object.
    var subject: String?

    /// Calls `judge` with the object, or `nil` if there is none, now and after every change, until it returns an
    /// answer.
    ///
    /// - Throws: ``CommandFailure`` on a timeout.
    func until<Answer: Sendable>(
        _ key: ObjectKey, _ judge: @escaping @Sendable (Unstructured?) throws -> Answer?
    ) async throws -> Answer {
        guard let answer = try await answer(about: key, judge) else { throw late ?? timeoutFailure(key) }
        return answer
    }

    /// Works like ``until(_:_:)``, but returns `nil` on a timeout. If there is no time to wait, judges the object once.
    func answer<Answer: Sendable>(
        about key: ObjectKey, _ judge: @escaping @Sendable (Unstructured?) throws -> Answer?
    ) async throws -> Answer? {
        if let timeout, timeout <= .zero { return try judge(try await client.find(key)) }
        // The result that follows begins on a line of its own.
        defer { progress.end() }
        return try await firstResult(of: [{ try await follow(key, judge) }, { try await waitForTimeout(key) }])
    }

    private func timeoutFailure(_ key: ObjectKey) -> CommandFailure {
        let time = timeout.map { " after \(DurationArgument($0))" } ?? ""
        let object = "\(key.kind.kind.lowercased())/\(key.name)"
        let place = key.namespace.isEmpty ? "" : " -n \(key.namespace)"
        let isExplained = [EdgeCluster.groupKind, ClusterUpdate.groupKind].contains(key.kind)
        let command = isExplained ? "corbel explain \(object)\(place)" : "corbel get \(object)\(place) -o yaml"
        return CommandFailure(
            "timed out\(time): \(object) has not \(awaited)",
            hint: "the change continues; run `\(command)` to see its progress")
    }

    /// Returns `nil` when the time is up. Until then, shows the elapsed time on a terminal, so that users see that the
    /// command is alive.
    private func waitForTimeout<Answer: Sendable>(_ key: ObjectKey) async throws -> Answer? {
        let start = time.uptime
        while true {
            try await time.sleep(for: .seconds(1))
            let elapsed = time.uptime - start
            if let timeout, elapsed >= timeout { return nil }
            progress.status("… \(subject ?? key.name): waiting for \(HumanDuration.text(elapsed))")
        }
    }

    private func follow<Answer: Sendable>(
        _ key: ObjectKey, _ judge: @Sendable (Unstructured?) throws -> Answer?
    ) async throws -> Answer {
        while true {
            do {
                if let answer = try await followOnce(key, judge) { return answer }
            } catch let error as StatusError
                where error.isTransient || error.reason == .expired || error.reason == .gone
            {
                try Task.checkCancellation()
                if error.isTransient { progress.event("the server is unavailable; retrying: \(error.message)") }
            }
            try await time.sleep(for: .seconds(1))
        }
    }

    /// Lists and watches the object once; returns `nil` if the server ended the watch.
    private func followOnce<Answer: Sendable>(
        _ key: ObjectKey, _ judge: @Sendable (Unstructured?) throws -> Answer?
    ) async throws -> Answer? {
        var options = ListOptions(namespace: key.namespace)
        options.fieldSelector = "metadata.name=\(key.name)"
        let list = try await client.list(key.kind, options)
        if let answer = try judge(list.items.first) { return answer }
        options.resourceVersion = list.resourceVersion
        for try await event in try await client.watch(key.kind, options) {
            switch event {
            case .added(let object), .modified(let object):
                if let answer = try judge(object) { return answer }
            case .deleted: if let answer = try judge(nil) { return answer }
            case .bookmark: continue
            }
        }
        return nil
    }
}
