import APIServer
import CorbelAPI
import Synchronization

/// Lets another client act once, just before the server writes an object.
final class Interference: AdmissionPlugin {
    let kinds: Set<GroupKind>? = nil
    private let name: String
    private let action = Mutex<(@Sendable () async -> Void)?>(nil)

    /// - Parameter name: The name of the object.
    init(with name: String) { self.name = name }

    func prepare(_ action: @escaping @Sendable () async -> Void) { self.action.withLock { $0 = action } }

    func admit(_ request: AdmissionRequest) async -> Unstructured {
        await interfere(with: request.object)
        return request.object
    }

    func admitDeletion(of object: Unstructured, by user: UserInfo) async { await interfere(with: object) }

    private func interfere(with object: Unstructured) async {
        guard object.name == name else { return }
        let action = action.withLock { $0.take() }
        await action?()
    }
}
