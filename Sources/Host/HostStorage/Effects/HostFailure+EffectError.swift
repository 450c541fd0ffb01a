import CorbelAPI
public import Effects
public import HostStateMachine

extension HostFailure {
    /// Runs `body`, and converts the errors of effects to ``HostFailure``.
    public static func mapping<Value>(_ body: () async throws -> Value) async throws -> Value {
        do {
            return try await body()
        } catch let error as EffectError {
            throw HostFailure(Kind(error.code), error.message)
        } catch let error as StatusError {
            // An API server that has just started returns 403 until it has loaded its RBAC roles.
            let isTemporary = error.isTransient || error.reason == .forbidden
            throw HostFailure(isTemporary ? .unavailable : .invalid, error.message)
        } catch is CancellationError {
            throw HostFailure(.cancelled, "the step was cancelled")
        }
    }
}

extension HostFailure.Kind {
    public init(_ code: EffectError.Code) {
        self =
            switch code {
            case .noSpace: .noSpace
            case .notFound: .notFound
            case .timeout: .timeout
            case .corrupt: .digestMismatch
            case .invalid: .invalid
            default: .io
            }
    }
}
