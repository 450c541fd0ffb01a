import CorbelAPI
import Distributions
import Effects
import HostStorage
import ResourceClient
import SiteServices
import VolumeBackups

extension VolumeSite {
    /// Runs a hook, and returns whether it has succeeded.
    ///
    /// - Throws: `invalid` if it has failed and must not, and `serviceUnavailable` if the pod cannot be reached.
    func run(_ hook: BackupHook) async throws -> Bool {
        let kubeconfig = try await access.effects.files.nodeLayout().adminKubeconfig
        let arguments = ["--kubeconfig=\(kubeconfig)"] + hook.kubectlArguments
        let failure: String
        do {
            let result = try await access.effects.commands.run(Command("kubectl", arguments, timeout: hook.timeout))
            if result.isSuccess { return true }
            // The last line is kubectl's own. The hook's output may have secrets, and all viewers see a failure.
            failure = result.isTruncated ? "it has printed too much to tell why" : result.failureReason
        } catch let error as EffectError {
            failure = error.code == .timeout ? "it has not ended within \(hook.timeout.goNotation)" : "\(error)"
        }
        let message = "the \(hook.event.rawValue)-backup hook of the pod \(hook.pod.name) failed: \(failure)"
        if BackupHook.hasNotReachedPod(failure) { throw StatusError(.serviceUnavailable, message) }
        guard hook.mayFail else { throw StatusError(.invalid, message) }
        return false
    }

    /// Runs the post-backup hook that a backup may owe, and returns why it has failed.
    ///
    /// - Throws: The errors of the API server, after which the hook is still owed.
    @discardableResult
    func resume(after backup: VolumeBackup) async throws -> StatusError? {
        guard let name = backup.quiescedPod else { return nil }
        var failure: StatusError?
        if let pod = try await client.find(Pod.self, namespace: backup.claimNamespace, name: name),
            pod.phase == "Running", !pod.isDeleting
        {
            do {
                if let hook = try BackupHook(.after, of: pod), hook.canRun { _ = try await run(hook) }
            } catch let error as StatusError where error.reason == .invalid {
                failure = error
            }
        }
        try await changeStatus(of: backup) { $0.quiescedPod = nil }
        return failure
    }
}
