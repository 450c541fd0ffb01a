public import CorbelAPI

/// A command that runs in an application's container before or after its volumes are read.
///
/// Pods declare it with [Velero's annotations](https://velero.io/docs/main/backup-hooks/), which many charts and the
/// pods of KubeVirt already have.
public struct BackupHook: Sendable, Hashable {
    public enum Event: String, Sendable {
        case before = "pre"
        case after = "post"
    }

    public let event: Event
    public let pod: ObjectKey
    public let container: String
    public let command: [String]
    public let timeout: Duration
    /// Whether the backup continues after it has failed.
    public let mayFail: Bool
    /// Whether its container runs. One that has crashed is neither quiesced nor able to run a command.
    public let canRun: Bool

    /// Returns `nil` if the pod has no such hook.
    ///
    /// - Throws: `invalid`, with the annotation and what it may be.
    public init?(_ event: Event, of pod: Pod) throws {
        let prefix = "\(event.rawValue).hook.backup.velero.io/"
        // Velero's first annotations had no event.
        func value(_ name: String) -> String? {
            pod.annotation(prefix + name) ?? (event == .before ? pod.annotation("hook.backup.velero.io/\(name)") : nil)
        }
        func invalid(_ name: String, _ allowed: String) -> StatusError {
            StatusError(
                .invalid,
                "the annotation \(prefix)\(name) of the pod \(pod.name) is \"\(value(name) ?? "")\"; \(allowed)")
        }
        guard let text = value("command") else { return nil }
        let words = text.hasPrefix("[") ? try? JSONValue(parsing: text).arrayValue : [.string(text)]
        guard let words, words.allSatisfy({ $0.stringValue != nil }), words.first ?? "" != "" else {
            throw invalid("command", "it must be a program, or a JSON array of strings")
        }
        let containers = (pod.spec["containers"]?.arrayValue ?? []).compactMap { $0["name"]?.stringValue }
        guard let container = value("container") ?? containers.first, containers.contains(container) else {
            throw invalid("container", "it must be one of \(containers.joined(separator: ", "))")
        }
        guard let timeout = Duration(goNotation: value("timeout") ?? "30s"), timeout > .zero else {
            throw invalid("timeout", "it must be a duration, such as 30s")
        }
        guard [nil, "Fail", "Continue"].contains(value("on-error")) else {
            throw invalid("on-error", "it must be Fail or Continue")
        }
        self.event = event
        self.pod = pod.key
        self.container = container
        self.timeout = timeout
        command = words.compactMap(\.stringValue)
        canRun = pod.containerStatuses.contains { $0["name"] == .string(container) && $0["state", "running"] != nil }
        mayFail = value("on-error") == "Continue"
    }

    /// The arguments with which `kubectl` runs it.
    public var kubectlArguments: [String] {
        ["exec", "--namespace=\(pod.namespace)", pod.name, "--container=\(container)", "--"] + command
    }

    /// Returns whether the last line of `kubectl exec` is about the API server or the kubelet, and not the command.
    public static func hasNotReachedPod(_ failure: String) -> Bool {
        ["Error from server", "Unable to connect", "The connection to the server"].contains(where: failure.hasPrefix)
            || ["error dialing backend", "error sending request", "unable to upgrade"].contains(where: failure.contains)
    }
}
