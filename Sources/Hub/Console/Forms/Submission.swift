import CorbelAPI

/// What a submitted form asks for: writes, and what follows them.
struct Submission: Sendable {
    /// Applied in order, up to the first that fails.
    let writes: [Write]
    /// Runs after the writes; `nil` shows the form again.
    let completion: (@Sendable (_ written: [Unstructured]) async throws -> Outcome)?

    /// Shows the form again with what was typed, as after a button that adds a row or goes to the next step.
    static let again = Submission()

    private init() {
        writes = []
        completion = nil
    }

    init(_ writes: [Write], then outcome: Outcome) { self.init(writes) { _ in outcome } }

    /// - Parameter completion: Receives the objects as the API has stored them, without deleted ones. It does not run
    ///   for "Show YAML", so it is the place for anything that is not a plain write. Its errors appear in the form.
    init(_ writes: [Write], completion: @escaping @Sendable (_ written: [Unstructured]) async throws -> Outcome) {
        self.writes = writes
        self.completion = completion
    }
}
