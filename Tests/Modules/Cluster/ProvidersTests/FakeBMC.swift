import CorbelAPI
import Effects
import Foundation
import Providers
import Synchronization

/// Serves Redfish documents, and accepts only what they advertise. It is also a clock whose sleeps take no time.
final class FakeBMC: HTTPClient, TimeSource {
    struct State {
        var documents: [String: JSONValue] = [:]
        /// A mockup in DMTF's layout, which has the other documents.
        var directory: String?
        var system = "/redfish/v1/Systems/1"
        /// `off`, or what the server has started from.
        var events: [String] = []
        var requests = 0
        var uptime = Duration.zero
    }

    /// Returns a response in place of the usual one, or `nil`.
    typealias Quirk = @Sendable (HTTPRequest, JSONValue, inout State) throws -> HTTPResponse?

    private let storage: Mutex<State>
    private let quirk: Quirk

    init(_ state: State, quirk: @escaping Quirk = { _, _, _ in nil }) {
        storage = Mutex(state)
        self.quirk = quirk
    }

    var state: State { storage.withLock { $0 } }
    var now: Timestamp { Timestamp(seconds: 1_800_000_000) + uptime }
    var uptime: Duration { state.uptime }
    func sleep(for duration: Duration) { storage.withLock { $0.uptime += duration } }

    func client() throws -> Redfish {
        let path = state["/redfish/v1/Systems"]?["Members"]?.arrayValue?.count == 1 ? "" : state.system
        let login = Secret(json: ["data": ["username": "YQ==", "password": "Yg=="]])
        let bmc = BMC(json: ["address": .string("https://bmc.example" + path)])
        return try Redfish(bmc, credentials: login, time: self) { _ in self }
    }

    func send(_ request: HTTPRequest, limit: Int) throws -> HTTPResponse {
        let body = (try? JSONValue(parsing: request.body)) ?? .null
        return try storage.withLock { state in
            state.requests += 1
            if let response = try quirk(request, body, &state) { return response }
            return try state.respond(to: request, body)
        }
    }

    func open(_ request: HTTPRequest) throws -> HTTPStream { throw StatusError(.invalid, "a BMC streams nothing") }

    static func error(_ status: Int, _ id: String = "GeneralError") -> HTTPResponse {
        let body: JSONValue = ["error": ["@Message.ExtendedInfo": [["MessageId": .string(id)]]]]
        return HTTPResponse(status: status, body: body.encoded)
    }
}

extension FakeBMC.State {
    subscript(path: String) -> JSONValue? {
        if let document = documents[path] { return document }
        guard let directory, let data = FileManager.default.contents(atPath: "\(directory)\(path)/index.json") else {
            return nil
        }
        return try? JSONValue(parsing: Array(data))
    }

    var isOn: Bool { self[system]?["PowerState"] == "On" }
    var hasImage: Bool { documents.values.contains { $0["Inserted"] == true } }

    /// The resource that takes the boot override.
    var settings: String {
        let pending = self[system]?["@Redfish.Settings", "SettingsObject", "@odata.id"]?.stringValue ?? system
        return self[pending]?["Boot", "BootSourceOverrideTarget"] == nil ? system : pending
    }

    var nextBoot: String {
        guard let boot = self[settings]?["Boot"], boot["BootSourceOverrideEnabled"] != "Disabled" else { return "Hdd" }
        let target = boot["BootSourceOverrideTarget"]?.stringValue ?? "Hdd"
        return target.hasSuffix("Cd") && !hasImage ? "Hdd" : target
    }

    mutating func respond(to request: HTTPRequest, _ body: JSONValue) throws -> HTTPResponse {
        let path = try request.serverURL.target
        if request.method == "POST" { return perform(path, body) }
        guard var document = self[path] else { return FakeBMC.error(404) }
        defer { documents[path] = document }
        if request.method == "GET" { return HTTPResponse(status: 200, body: document.encoded) }
        if document["@odata.etag"] != nil, !request.headers.contains(where: { $0.name == "if-match" }) {
            return FakeBMC.error(428)
        }
        if let boot = body["Boot"]?.objectValue, path == settings {
            for (key, value) in boot {
                let allowed = document["Boot", "\(key)@Redfish.AllowableValues"]?.arrayValue ?? [value]
                guard allowed.contains(value) else { return FakeBMC.error(400) }
                document["Boot", key] = value
            }
        } else if document["MediaTypes"] != nil, document["Actions"] == nil {
            for (key, value) in body.objectValue ?? [:] { document[key] = value }
        } else {
            return FakeBMC.error(405)
        }
        return HTTPResponse(status: 204)
    }

    private mutating func perform(_ target: String, _ body: JSONValue) -> HTTPResponse {
        for (path, document) in documents {
            for (name, action) in document["Actions"]?.objectValue ?? [:] where action["target"] == .string(target) {
                if let type = body["ResetType"] { return reset(type, action) }
                documents[path]?["Inserted"] = .bool(name == "#VirtualMedia.InsertMedia")
                // A recording of an empty drive may lack this action.
                documents[path]?["Actions", "#VirtualMedia.EjectMedia", "target"] = .string("\(path)/eject")
                return HTTPResponse(status: 204)
            }
        }
        return FakeBMC.error(404)
    }

    private mutating func reset(_ type: JSONValue, _ action: JSONValue) -> HTTPResponse {
        let info = action["@Redfish.ActionInfo"]?.stringValue.flatMap { self[$0] }?["Parameters"]?.arrayValue?.first
        let allowed = action["ResetType@Redfish.AllowableValues"] ?? info?["AllowableValues"]
        guard allowed?.arrayValue?.contains(type) != false else { return FakeBMC.error(400) }
        let stops = type == "PushPowerButton" ? isOn : type == "ForceOff" || type == "GracefulShutdown"
        let path = settings
        events.append(stops ? "off" : nextBoot)
        documents[system]?["PowerState"] = stops ? "Off" : "On"
        if !stops { documents[path]?["Boot", "BootSourceOverrideEnabled"] = "Disabled" }
        return HTTPResponse(status: 204)
    }
}
