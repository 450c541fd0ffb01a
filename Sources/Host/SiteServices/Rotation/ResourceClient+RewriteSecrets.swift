import CorbelAPI
public import ResourceClient

extension ResourceClient {
    /// See `HostStep.Operation.rewriteSecrets`. kube-apiserver stores an unchanged object only if an older key has
    /// encrypted it, so a repetition writes nothing.
    public func rewriteSecrets(generation: Int) async throws {
        var options = ListOptions()
        options.limit = 20
        // The token that continues a list expires after some minutes.
        var keys: [ObjectKey] = []
        repeat {
            let page = try await list(Secret.groupKind, options)
            keys += page.items.map(\.key)
            options.continueToken = page.continueToken
        } while !options.continueToken.isEmpty
        for key in keys { try await rewrite(key, generation: generation) }
    }

    private func rewrite(_ key: ObjectKey, generation: Int) async throws {
        let annotation = "corbel.dev/ca-rotation"
        guard var secret = try await find(key).map({ Secret($0) }) else { return }
        let isToken = secret.type == "kubernetes.io/service-account-token" && secret.json["immutable"] != true
        if isToken, secret.annotation(annotation) != "\(generation)" {
            // kube-controller-manager fills in a missing token.
            secret.encodedData["token"] = nil
            secret.annotations[annotation] = "\(generation)"
        }
        do {
            _ = try await update(secret, by: "corbel-agent")
        } catch let error as StatusError where error.reason == .notFound {
            return
        } catch let error as StatusError where error.reason == .conflict {
            // Another write has encrypted the Secret with the current key, but may have kept an old token.
            if secret.annotation(annotation) != nil { throw error }
        } catch var error as StatusError {
            error.message = "the Secret \(key.namespace)/\(key.name): \(error.message)"
            throw error
        }
    }
}
