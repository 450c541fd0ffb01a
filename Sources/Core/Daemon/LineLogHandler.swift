import Effects
import Logging

/// Writes each log event as one line.
struct LineLogHandler: LogHandler {
    let label: String
    let format: LogFormat
    let time: any TimeSource
    /// Receives each line, including its line break.
    let write: @Sendable (String) -> Void
    var logLevel = Logger.Level.info
    var metadata: Logger.Metadata = [:]

    subscript(metadataKey key: String) -> Logger.MetadataValue? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        var metadata = metadata.merging(event.metadata ?? [:]) { $1 }
        if let error = event.error { metadata["error"] = "\(error)" }
        let record = LogRecord(
            time: time.now, level: event.level, logger: label, message: event.message.description, metadata: metadata)
        write(format.line(for: record) + "\n")
    }
}
