import APICore
import EffectsLinux
import Logging

/// The format of a daemon's log, which has one line for each event.
public enum LogFormat: String, Sendable, CaseIterable {
    /// `TIME LEVEL LOGGER: MESSAGE key=value key="two words"`.
    case text
    /// A JSON object with `time`, `level`, `logger`, `message`, and a field for each metadata key.
    case json

    /// Bootstraps `LoggingSystem` to write to standard error in this format.
    ///
    /// - Precondition: The process has not called this before.
    public func bootstrap() {
        LoggingSystem.bootstrap { label in
            LineLogHandler(label: label, format: self, time: SystemClock(), write: { StandardError.write($0) })
        }
    }

    /// Returns the line for a record, without a line break.
    func line(for record: LogRecord) -> String {
        switch self {
        case .text: record.text
        case .json: record.json.encodedText
        }
    }
}
