/// The controlling side of a pseudo-terminal; see pty(7). Programs on the other side get SIGHUP when the last reference
/// to it is gone.
public protocol PseudoTerminal: Sendable {
    /// The device that programs open, such as `/dev/pts/3`.
    var path: String { get }

    /// Returns what the programs have written; nothing if they write nothing for a moment.
    func read() async throws -> [UInt8]

    /// Types bytes. Returns when the terminal has taken all of them.
    func write(_ bytes: [UInt8]) async throws

    func resize(columns: Int, rows: Int)
}
