import CorbelAPI
import OCI

/// A container image that pods are waiting for. It is one finding however many they are, since it has one remedy.
struct MissingImage {
    private enum Cause: Hashable {
        case pullFails, pullForbidden, invalidName

        /// The kubelet alternates between the reasons of a failing pull. One cause for all keeps the status stable.
        init?(of container: JSONValue) {
            switch container["state", "waiting", "reason"]?.stringValue {
            case "ImagePullBackOff", "ErrImagePull", "RegistryUnavailable": self = .pullFails
            case "ErrImageNeverPull": self = .pullForbidden
            case "InvalidImageName": self = .invalidName
            default: return nil
            }
        }
    }

    private let name: String
    private let cause: Cause
    private(set) var pods: Set<ObjectKey> = []

    /// Returns the missing images of some pods, sorted by name.
    static func all(of pods: [Pod]) -> [MissingImage] {
        var found: [String: MissingImage] = [:]
        for pod in pods where !pod.isFinished {
            for container in pod.containerStatuses {
                guard let cause = Cause(of: container) else { continue }
                // Whoever may create a pod chooses this text.
                let given = String((container["image"]?.stringValue ?? "").prefix(500))
                let name = ImageReference(given)?.description ?? given
                found[name, default: MissingImage(name: name, cause: cause)].pods.insert(pod.key)
            }
        }
        return found.values.sorted { $0.name < $1.name }
    }

    /// - Parameter layers: The layers whose images hosts get from the hub.
    func finding(layers: [RevisionLayer]) -> HealthStatus.Finding {
        let first = pods.min().map { "\($0.namespace)/\($0.name)" } ?? ""
        let others = pods.count > 1 ? " and \(pods.count - 1) more" : ""
        let finding = HealthStatus.Finding(
            level: .yellow, reason: .imagePullBackOff,
            message: "the image \(name) cannot be pulled for the pod \(first)\(others): \(remedy(layers: layers))")
        return pods.min().map(finding.about) ?? finding
    }

    private func remedy(layers: [RevisionLayer]) -> String {
        let push = "bring it to the hub with `corbel bundle push` or `corbel image push`"
        switch (cause, layers.first { $0.images.contains { $0 == name || name.hasPrefix("\($0)@") } }) {
        case (.invalidName, _): return "correct its name, which is invalid"
        case (.pullForbidden, _): return "change imagePullPolicy from Never to IfNotPresent"
        case (.pullFails, let layer?):
            return "the layer \(layer.name) lists it, so check its name; if the hub lacks it, \(push)"
        case (.pullFails, nil):
            return "no layer lists it, so it must come from its own registry; if the site cannot reach that, add the "
                + "image to pack.content.images in the values of a layer, \(push), and approve the update"
        }
    }
}
