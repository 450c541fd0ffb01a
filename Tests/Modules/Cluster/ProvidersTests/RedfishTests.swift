import CorbelAPI
import Effects
import Foundation
import Providers
import Testing

@Suite("The Redfish client")
struct RedfishTests {
    private static let image = Redfish.BootSource.image("http://192.0.2.1/a.iso")
    /// `make bmcs` sets it.
    private static let recordings = ProcessInfo.processInfo.environment["CORBEL_BMCS"]

    /// Returns a running server, with other values for some properties of its system.
    static func server(_ changes: JSONObject = [:]) -> FakeBMC.State {
        var system: JSONValue = [
            "PowerState": "On", "@odata.etag": "W/\"1\"", "VirtualMedia": ["@odata.id": "/media"],
            "Boot": boot(["Pxe", "Cd", "UsbCd"]), "Actions": resets(["On", "ForceOff", "GracefulShutdown"]),
        ]
        for (key, value) in changes { system[key] = value }
        var state = FakeBMC.State()
        state.documents[state.system] = system
        state.documents["/redfish/v1/Systems"] = ["Members": [["@odata.id": .string(state.system)]]]
        state.documents["/media"] = ["Members": [["@odata.id": "/cd"]]]
        state.documents["/cd"] = ["MediaTypes": ["CD"], "Inserted": false]
        state.documents["/cd"]?["Actions"] = ["#VirtualMedia.InsertMedia": ["target": "/insert"]]
        state.documents["/manager"] = ["VirtualMedia": ["@odata.id": "/plain"]]
        state.documents["/plain"] = ["Members": [["@odata.id": "/EXT1"]]]
        state.documents["/EXT1"] = ["MediaTypes": ["DVD"], "Inserted": false]
        state.documents["/pending"] = ["Boot": boot(["Cd"])]
        state.documents["/info"] = ["Parameters": [["Name": "ResetType", "AllowableValues": ["ForceOn", "ForceOff"]]]]
        state.documents["/task"] = ["TaskState": "Exception", "Messages": [["Message": "no route"]]]
        return state
    }

    private static func boot(_ targets: JSONValue) -> JSONValue {
        [
            "BootSourceOverrideEnabled": "Disabled", "BootSourceOverrideTarget": "None",
            "BootSourceOverrideTarget@Redfish.AllowableValues": targets,
        ]
    }

    private static func resets(_ types: JSONValue) -> JSONValue {
        ["#ComputerSystem.Reset": ["target": "/reset", "ResetType@Redfish.AllowableValues": types]]
    }

    private static let systems: [(JSONObject, String)] = [
        ([:], "off Cd"), (["PowerState": "Off"], "Cd"), (["Manufacturer": "Supermicro"], "off UsbCd"),
        (["Manufacturer": "Supermicro", "Model": "ARS-111GL-NHR"], "off Cd"), (["Boot": boot(["UsbCd"])], "off UsbCd"),
        (["VirtualMedia": ["@odata.id": "/none"], "Links": ["ManagedBy": [["@odata.id": "/manager"]]]], "off Cd"),
        (["@Redfish.Settings": ["SettingsObject": ["@odata.id": "/pending"]]], "off Cd"),
        (["Actions": ["#ComputerSystem.Reset": ["target": "/reset", "@Redfish.ActionInfo": "/info"]]], "off Cd"),
        (["Actions": resets(["ForceOff", "PushPowerButton"])], "off Cd"),
        (["Actions": resets(["ForceOff", "ForceRestart"])], "Cd"),
    ]

    @Test("It follows what a BMC advertises", arguments: systems)
    func follows(changes: JSONObject, events: String) async throws {
        let bmc = FakeBMC(Self.server(changes))
        try await bmc.client().restart(from: Self.image)
        try await bmc.client().ejectImage()
        #expect(bmc.state.events.joined(separator: " ") == events && !bmc.state.hasImage)
    }

    @Test(
        "It copes with what a BMC does not advertise",
        arguments: ["no flags", "protocol", "strong tag", "self-test", "busy", "slow to switch on"])
    func copes(quirk: String) async throws {
        let bmc = FakeBMC(Self.server()) { request, body, state in
            switch quirk {
            case "no flags" where body["Inserted"] != nil: FakeBMC.error(400)
            case "protocol" where body["Image"] != nil && body["TransferProtocolType"] != "HTTP":
                FakeBMC.error(400, "TransferProtocolType")
            case "strong tag" where request.method == "PATCH" && !request.headers.contains(.init("if-match", "\"1\"")):
                FakeBMC.error(412)
            case "self-test" where body["Boot"] != nil && state.isOn:
                FakeBMC.error(400, "iLO.2.14.UnableToModifyDuringSystemPOST")
            case "busy" where state.requests % 2 == 1: FakeBMC.error(503)
            case "slow to switch on" where body["ResetType"] == "On" && state.uptime < .seconds(40): FakeBMC.error(409)
            default: nil
            }
        }
        try await bmc.client().restart(from: Self.image)
        #expect(bmc.state.events == ["off", "Cd"])
    }

    @Test(
        "A server keeps running if its BMC cannot start the installer",
        arguments: ["it offers Pxe", "ReadOnly", "NotLicensed", "no route", "has not mounted", "another server"])
    func keepsRunning(reason: String) async {
        let bmc = FakeBMC(Self.server(reason == "it offers Pxe" ? ["Boot": Self.boot(["Pxe"])] : [:])) { _, body, _ in
            switch (reason, body["Image"] != nil) {
            case ("ReadOnly", _) where body["Boot"] != nil: FakeBMC.error(400, reason)
            case ("NotLicensed", true): FakeBMC.error(403, reason)
            case ("no route", true): HTTPResponse(status: 202, headers: [.init("location", "/task")])
            case ("has not mounted", true): HTTPResponse(status: 204)
            case ("another server", _): HTTPResponse(status: 308, headers: [.init("location", "https://b.example/")])
            default: nil
            }
        }
        let error = await #expect(throws: StatusError.self) { try await bmc.client().restart(from: Self.image) }
        #expect(error?.message.contains(reason) == true)
        #expect(bmc.state.events.isEmpty && !bmc.state.hasImage)
    }

    @Test("The error says so if the server cannot be switched on again")
    func reportsOff() async {
        let bmc = FakeBMC(Self.server()) { _, body, _ in body["ResetType"] == "On" ? FakeBMC.error(500) : nil }
        let error = await #expect(throws: StatusError.self) { try await bmc.client().restart() }
        #expect(error?.message.contains("may be off") == true)
    }

    @Test("No failed request leaves a server off")
    func survivesFailures() async throws { try await failEachRequest(of: Self.server(), from: Self.image) }

    @Test("It switches and installs the servers of recorded BMCs", .enabled(if: recordings != nil))
    func recorded() async throws {
        let directory = try #require(Self.recordings)
        var tested: [String] = []
        for name in try FileManager.default.contentsOfDirectory(atPath: directory).sorted() {
            var state = FakeBMC.State(directory: "\(directory)/\(name)")
            state.system = state["/redfish/v1/Systems"]?["Members"]?.arrayValue?.first?["@odata.id"]?.stringValue ?? ""
            let vendor = state[state.system]?["Manufacturer"]?.stringValue ?? ""
            guard ["Dell", "HP", "Lenovo", "Supermicro"].contains(where: { vendor.hasPrefix($0) }) else { continue }
            let bmc = FakeBMC(state)
            try await bmc.client().restart(from: Self.image)
            try await bmc.client().ejectImage()
            try await bmc.client().restart(from: .network)
            try await bmc.client().setPower(on: false, isGraceful: true)
            #expect(
                bmc.state.events == ["off", vendor == "Supermicro" ? "UsbCd" : "Cd", "off", "Pxe", "off"], "\(name)")
            #expect(!bmc.state.hasImage, "\(name)")
            try await failEachRequest(of: state, from: Self.image)
            tested.append(name)
        }
        print("recorded BMCs:", tested.joined(separator: ", "))
        #expect(!tested.isEmpty)
    }

    /// Restarts a server many times. Each time another request is refused, fails, or loses its response.
    private func failEachRequest(of server: FakeBMC.State, from source: Redfish.BootSource) async throws {
        let healthy = FakeBMC(server)
        try await healthy.client().restart(from: source)
        for number in 1...healthy.state.requests {
            for status in [400, 401, 500, nil] {
                let bmc = FakeBMC(server) { request, body, state in
                    guard state.requests == number else { return nil }
                    if let status { return FakeBMC.error(status) }
                    _ = try state.respond(to: request, body)
                    throw StatusError(.timeout, "no response")
                }
                let succeeded = (try? await bmc.client().restart(from: source)) != nil
                let place: Comment = "\(server.directory ?? "") request \(number), status \(status ?? 0)"
                #expect(bmc.state.isOn && bmc.state.nextBoot == "Hdd", place)
                #expect(succeeded ? bmc.state.events == healthy.state.events : !bmc.state.hasImage, place)
            }
        }
    }
}
