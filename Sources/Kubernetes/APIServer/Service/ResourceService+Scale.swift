import APIMachinery
import CorbelAPI

extension ResourceService {
    /// Returns the replica count of an object (autoscaling/v1 Scale).
    func scale(of target: Target) async throws -> JSONValue {
        try scale(of: try await get(target), target)
    }

    private func scale(of object: Unstructured, _ target: Target) throws -> JSONValue {
        guard let scale = ScaleSubresource.scale(of: object, definition: target.definition) else {
            throw APIServer.noSuchPath
        }
        return scale
    }

    func setScale(_ scale: JSONValue, of target: Target, _ context: WriteContext) async throws -> JSONValue {
        try await changeScale(of: target, context, body: scale) { _ in scale }
    }

    func patchScale(
        _ patch: JSONValue, _ type: PatchType, of target: Target, _ context: WriteContext
    ) async throws -> JSONValue {
        if type == .apply {
            let configuration = try ScaleSubresource.configuration(patch, definition: target.definition)
            return try scale(of: try await apply(configuration, at: target, context).object, target)
        }
        return try await changeScale(of: target, context, body: patch) { current in
            type == .json ? try JSONPatch.apply(patch, to: current) : MergePatch.apply(patch, to: current)
        }
    }

    /// Changes the replica count of the current object, and nothing else.
    private func changeScale(
        of target: Target, _ context: WriteContext, body: JSONValue, _ wanted: (JSONValue) throws -> JSONValue
    ) async throws -> JSONValue {
        let hasResourceVersion = body["metadata", "resourceVersion"]?.stringValue != nil
        let result = try await change(target, context, hasResourceVersion: hasResourceVersion) { old in
            let scale = try wanted(try self.scale(of: old, target))
            return Change(object: try ScaleSubresource.setting(scale, in: old, definition: target.definition))
        }
        return try scale(of: result.object, target)
    }
}
