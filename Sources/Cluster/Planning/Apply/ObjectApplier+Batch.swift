import CorbelAPI
public import Reports

extension ObjectApplier {
    /// The outcome for one manifest of a batch.
    public enum Outcome: Sendable {
        case applied(AppliedObject)
        case failed(UserFacingError)
        /// The batch ends before this manifest, which may depend on a failed object.
        case stopped(before: Manifest)
    }

    /// Applies manifests in order. If the server rejects one, continues with those that cannot depend on it.
    ///
    /// - Parameters:
    ///   - manifests: The result of ``prepare(_:)``.
    ///   - plan: The saved plan that the manifests come from.
    ///   - report: Receives the results, and is complete even if the function throws.
    /// - Throws: `StatusError` for a transient server error.
    public func apply(
        _ manifests: [Manifest], of plan: SavedPlan?, into report: inout ApplyReport, progress: (Outcome) -> Void
    ) async throws {
        for manifest in manifests {
            // A saved plan stops at its first failure.
            if let failed = report.failed.first?.object, plan != nil || manifest.mayDepend(on: failed) {
                return progress(.stopped(before: manifest))
            }
            do {
                let object =
                    if let plan { try await plan.apply(manifest, with: self) } else { try await apply(manifest) }
                report.applied.append(object)
                progress(.applied(object))
            } catch let failure as UserFacingError {
                report.failed.append(FailedObject(object: manifest.object, failure: failure))
                progress(.failed(failure))
            } catch let error as StatusError {
                report.failed.append(FailedObject(object: manifest.object, failure: UserFacingError(error.message)))
                throw error
            }
        }
    }
}

extension Manifest {
    /// Whether the manifest is a cluster, which would be resolved from the old version of `failed`.
    fileprivate func mayDepend(on failed: Unstructured) -> Bool {
        object.hasKind(EdgeCluster.groupKind) && !failed.hasKind(EdgeCluster.groupKind)
    }
}
