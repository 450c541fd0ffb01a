import APIServer
import CorbelAPI
import Effects
import Logging
import TestSupport

@testable import Audit

/// An audit log in memory.
struct AuditFixture {
    static let directory = AuditDirectory(path: "/data/audit")

    let files = MemoryFiles()
    let time = ManualClock()

    /// - Parameter disk: What the log writes to instead of `files`.
    func open(
        on disk: (any FileStore)? = nil, fileBytes: Int = 1 << 20, fileCount: Int = 8
    ) async throws -> AuditLog {
        var logger = Logger(label: "test")
        logger.logLevel = .critical
        return try await AuditLog.open(
            Self.directory, files: disk ?? files, time: time, limits: .init(fileBytes: fileBytes, files: fileCount),
            version: "1", logger: logger)
    }

    /// Creates an audit log with the server's start and `count` requests, and waits until it is synchronized.
    static func written(_ count: Int, fileBytes: Int = 1 << 20, fileCount: Int = 8) async throws -> AuditFixture {
        let fixture = AuditFixture()
        let log = try await fixture.open(fileBytes: fileBytes, fileCount: fileCount)
        for index in 0..<count { await log.record(fixture.record("c\(index)")) }
        await log.synchronize()
        return fixture
    }

    func record(_ name: String) -> AuditRecord {
        let request = APIRequest(
            method: "PUT", path: "/api/v1/namespaces/default/configmaps/\(name)",
            user: UserInfo(name: "ada", groups: ["devs"]), source: "10.0.0.1")
        return AuditRecord(request, code: 200, at: time.now)
    }

    func verify(known: [AuditVerifier.KnownLine] = []) async throws -> AuditVerifier.Report {
        try await AuditVerifier.verify(Self.directory, files: files, known: known)
    }

    /// Returns the content of `head.json`.
    func head() throws -> JSONValue { try JSONValue(parsing: files.texts[Self.directory.headPath] ?? "") }

    /// The paths of the log files.
    var logs: [String] { files.texts.keys.filter { $0.hasSuffix(".log") }.sorted() }

    func lines(_ path: String) -> [String] {
        (files.texts[path] ?? "").split(separator: "\n").map(String.init)
    }

    func rewrite(_ path: String, _ lines: [String]) async throws {
        try await files.writeDurably(path, Array(lines.map { $0 + "\n" }.joined().utf8), mode: 0o600)
    }

    /// Returns the line with other content, and with a digest that matches it.
    func forged(_ line: String, _ change: (inout JSONValue) -> Void) throws -> String {
        var json = try JSONValue(parsing: Array(line.utf8))
        let sequence = json["sequence"]?.intValue ?? 0
        let previous = json["previous"]?.stringValue ?? ""
        for field in ["sequence", "previous", "digest"] { json[field] = nil }
        change(&json)
        let bytes = AuditLine.encode(json, sequence: sequence, previous: previous).bytes
        return String(decoding: bytes.dropLast(), as: UTF8.self)
    }
}
