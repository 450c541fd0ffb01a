import Synchronization

/// Writes progress to a terminal. Events may come from several tasks.
final class ProgressReporter: Sendable {
    private let terminal: any Terminal
    private let text: Mutex<ProgressText>

    init(_ terminal: any Terminal) {
        self.terminal = terminal
        text = Mutex(ProgressText(isTTY: terminal.isTTY, columns: terminal.columns))
    }

    func event(_ line: String) { write { $0.event(TerminalText.visible(line)) } }
    func status(_ line: String) { write { $0.status(TerminalText.visible(line)) } }
    func end() { write { $0.end() } }

    private func write(_ body: (inout ProgressText) -> String) {
        text.withLock { text in
            let new = body(&text)
            // Written unchanged, since it contains cursor movements.
            if !new.isEmpty { terminal.write(new, to: .progress) }
        }
    }
}
