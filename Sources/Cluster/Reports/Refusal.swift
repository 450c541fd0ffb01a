/// The reason why a request is refused: a human-readable sentence, and a hint at what the user can do next.
public struct Refusal: Error, Hashable {
    public var message: String
    /// Advice on how to proceed; empty if there is none.
    public var hint: String

    public init(_ message: String, hint: String = "") {
        self.message = message
        self.hint = hint
    }
}
