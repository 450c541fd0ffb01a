import APIMachinery
import ClusterControllers
import CorbelAPI
import KubeClient
import Reports
import ResourceClient

extension CommandContext {
    /// Deletes an object, and waits until it is gone. A new object of the same name is left alone.
    func delete(_ object: Unstructured, _ client: KubeClient, _ waiting: WaitOptions) async throws {
        var options = DeleteOptions()
        options.preconditions.uid = object.uid
        do {
            try await client.delete(object.key, options)
        } catch let error as StatusError where error.reason == .conflict {
            // The object is in use, so the usual hint to retry is left out.
            throw UserFacingError(error.message)
        }
        guard !waiting.doesNotWait else { return }
        let waiter = ObjectWaiter(
            client: client, time: time, progress: progress, timeout: waiting.limit, awaited: "been deleted")
        _ = try await waiter.wait(for: object.key) { [progress] current -> Bool? in
            guard let current, current.uid == object.uid else { return true }
            let finalizers = current.finalizers.map { name in
                if name == Finalizer.usedByCluster { return "a cluster still uses it" }
                return current.hasKind(Tenant.groupKind) ? "its projects are being deleted" : name
            }
            let blocker = current.waits.first?.message ?? finalizers.joined(separator: ", ")
            progress.event("\(object.name) is being deleted\(blocker.isEmpty ? "" : "; waiting: \(blocker)")")
            return nil
        }
    }

    /// Prints the result of a deletion.
    func reportDeletion(
        of key: ObjectKey, _ definition: ResourceDefinition, _ waiting: WaitOptions, _ output: OutputFormat
    ) {
        if waiting.doesNotWait { return report("deleting", as: "is being deleted", key, definition, output) }
        report("deleted", key, definition, output)
    }

    /// On a terminal, shows what a deletion loses and asks for confirmation.
    ///
    /// - Parameter noun: What the object is called, such as `project`.
    func confirmDeletion(of object: Unstructured, _ noun: String, consequence: String) async throws {
        guard terminal.isInteractive, !object.isDeleting else { return }
        progress.event("deleting \(object.name) \(consequence)")
        guard try await confirm("Delete this \(noun)?") else {
            throw UserFacingError("\(noun) \(object.name) was not deleted")
        }
    }
}
