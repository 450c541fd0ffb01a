import CorbelAPI
import ResourceClient
import Revisions

extension ResourceClient {
    /// Returns the first of a site's virtual machines that a drain does not migrate; none without KubeVirt.
    func unmigratableMachines() async throws -> [UnmigratableMachine] {
        let limit = UnmigratableMachine.limit
        var machines: [UnmigratableMachine] = []
        var options = ListOptions()
        options.limit = limit
        do {
            let configuration = try await list(UnmigratableMachine.configurationKind, options).items.first
            repeat {
                let page = try await list(UnmigratableMachine.instanceKind, options)
                machines += page.items.compactMap { UnmigratableMachine($0, configuration: configuration) }
                options.continueToken = page.continueToken
            } while !options.continueToken.isEmpty && machines.count < limit
        } catch let error as StatusError where error.reason == .notFound {
            return []
        }
        return Array(machines.prefix(limit))
    }
}
