public import CorbelAPI
public import Effects

/// A client of a server's BMC (DMTF Redfish, DSP0266).
///
/// It uses the actions and values that the BMC advertises.
/// Its methods throw a `StatusError` whose message says what to correct.
public struct Redfish: Sendable {
    /// What the server starts from at its next boot.
    public enum BootSource: Sendable {
        case network
        /// An ISO at a URL, as a virtual CD.
        case image(String)
    }

    private static let switchTimeout = Duration.seconds(120)

    let url: ServerURL
    let authorization: String
    let http: any HTTPClient
    let time: any TimeSource

    /// - Parameters:
    ///   - credentials: The Secret that `bmc` names; `nil` if it does not exist.
    ///   - makeClient: Returns a client that connects directly, since the BMC is at the site.
    public init(
        _ bmc: BMC, credentials: Secret?, time: any TimeSource,
        makeClient: (ClientIdentity) throws -> any HTTPClient
    ) throws {
        let entries = (credentials?.encodedData ?? [:]).compactMapValues(Base64.decode)
        // A Secret that is made from a file has the file's last line break.
        let login = ["username", "password"].compactMap { entries[$0] }.map {
            $0.last == 0x0A ? $0.dropLast() : $0[...]
        }
        guard login.count == 2 else {
            throw StatusError(.invalid, bmc.problem(ofCredentials: credentials) ?? "the BMC's Secret is damaged")
        }
        guard let url = ServerURL(bmc.address) else {
            throw StatusError(.invalid, "spec.bmc.address: \(bmc.address) is not a URL")
        }
        var identity = ClientIdentity(caBundle: entries["ca.crt"] ?? [])
        (identity.verifiesServer, identity.retriesConnections) = (!bmc.skipsVerification, false)
        self.url = url
        self.time = time
        authorization = "Basic " + Base64.encode(Array(login.joined(separator: ":".utf8)))
        http = try makeClient(identity)
    }

    /// Returns `On`, `Off`, or a state in between such as `PoweringOn`.
    public func powerState() async throws -> String { try await system().powerState }

    /// Switches the server on or off, and returns once the BMC reports that state.
    ///
    /// - Parameter isGraceful: Whether to ask the operating system to shut down, rather than to cut the power.
    public func setPower(on isOn: Bool, isGraceful: Bool = false) async throws {
        let system = try await system()
        let wanted = isOn ? "On" : "Off"
        if system.powerState == wanted { return }
        var types = isOn ? ["On", "ForceOn"] : [isGraceful ? "GracefulShutdown" : "ForceOff"]
        // The button toggles, so its effect is known only in a settled state.
        if isOn || isGraceful, ["On", "Off"].contains(system.powerState) { types.append("PushPowerButton") }
        let type = try choose("ResetType", types, among: await resetTypes(of: system))
        do {
            try await reset(system, type)
        } catch let error as StatusError where error.reason != .invalid {
            // Only the response may have been lost, or the server was on its way to that state already.
            if try await wait(.seconds(20), for: system, until: { $0.powerState == wanted }) { return }
            throw error
        }
        if try await wait(Self.switchTimeout, for: system, until: { $0.powerState == wanted }) { return }
        let limit = Self.switchTimeout.goNotation
        throw StatusError(.timeout, "\(url.authority) has not reported the power state \(wanted) in \(limit)")
    }

    /// Cuts the power, and switches the server on again.
    ///
    /// If that fails, a server that was running is switched on. The error says so if even that is impossible.
    ///
    /// - Parameter source: What to start from for one boot; `nil` for the usual boot order.
    public func restart(from source: BootSource? = nil) async throws {
        let system = try await system()
        let wasOn = system.powerState != "Off"
        let offered = await resetTypes(of: system)
        let canSwitchOn = offered?.contains(where: ["On", "ForceOn", "PushPowerButton"].contains) ?? true
        let types = (canSwitchOn ? ["ForceOff"] : []) + ["ForceRestart", "PowerCycle"]
        let type = try wasOn ? choose("ResetType", types, among: offered) : "ForceOff"
        let boot = try source.map { try bootOverride(for: $0, of: system) }
        var mayBeOff = false
        do {
            // All that a BMC can refuse comes first, while the server still runs.
            if case .image(let image)? = source { try await insertImage(image) }
            do {
                if let boot { try await setBoot(boot) }
            } catch let error as StatusError {
                // HPE's iLO takes no boot settings during the self-test, which a blank server never leaves.
                guard type == "ForceOff", error.message.contains(/POST|[Ss]tate|[Pp]ower/) else { throw error }
            }
            mayBeOff = wasOn
            if type == "ForceOff" {
                try await setPower(on: false)
                // A server that was just starting may have used up the override.
                if let boot, try await !hasBoot(boot) { try await setBoot(boot) }
            } else {
                try await reset(system, type)
                _ = try await wait(Self.switchTimeout, for: system) { $0.powerState == "On" }
            }
            try await switchOn()
        } catch let error as StatusError {
            // Otherwise, a later reboot would start an installer that nobody expects.
            if let boot, (try? await hasBoot(boot)) == true {
                try? await setBoot(["BootSourceOverrideEnabled": "Disabled"])
            }
            if case .image? = source { try? await ejectImage() }
            guard mayBeOff, (try? await switchOn()) == nil else { throw error }
            throw StatusError(error.reason, "\(error.message); the server may be off: run `corbel host power HOST on`")
        }
    }

    /// Some BMCs refuse to switch a server on for a while after they have switched it off.
    private func switchOn(attempts: Int = 3) async throws {
        do {
            try await setPower(on: true)
        } catch let error as StatusError where error.reason != .invalid && attempts > 1 {
            try await time.sleep(for: .seconds(10))
            try await switchOn(attempts: attempts - 1)
        }
    }

    /// Returns `nil` if the BMC does not list them.
    private func resetTypes(of system: Document) async -> [String]? {
        let action = system.action("ComputerSystem.Reset")
        if let types = action?.allowedValues(of: "ResetType") { return types }
        let types = await parameters(of: action).first { $0["Name"] == "ResetType" }?["AllowableValues"]?.stringList
        return types == [] ? nil : types
    }

    private func reset(_ system: Document, _ type: String) async throws {
        // DSP0266 prescribes this path, and there is no other way to switch a server.
        let path = system.target(of: "ComputerSystem.Reset") ?? "\(system.path)/Actions/ComputerSystem.Reset"
        try await post(path, ["ResetType": .string(type)])
    }

    /// Returns the first of the wanted values that the BMC offers. One that lists nothing may take any.
    private func choose(_ property: String, _ wanted: [String], among offered: [String]?) throws -> String {
        if let value = wanted.first(where: { offered?.contains($0) ?? true }) { return value }
        let list = (offered ?? []).joined(separator: ", ").prefix(300)
        throw StatusError(
            .invalid, "\(url.authority) has no \(property) \(wanted.joined(separator: " or ")); it offers \(list)")
    }

    // MARK: Boot settings

    private func bootOverride(for source: BootSource, of system: Document) throws -> JSONValue {
        let offered = system.body["Boot"]?.allowedValues(of: "BootSourceOverrideTarget")
        var targets = ["Pxe"]
        var durations = ["Once"]
        if case .image = source {
            // Supermicro offers both, and means a built-in drive by `Cd`, except on its Arm servers.
            let name = ["Manufacturer", "Model"].map { system.body[$0]?.stringValue?.lowercased() ?? "" }
            let isUSB = offered != nil && name[0].contains(/super ?micro/) && !name[1].hasPrefix("ars-")
            targets = isUSB ? ["UsbCd", "Cd"] : ["Cd", "UsbCd"]
            // Unlike one for the network, a lasting override for the drive is harmless once that is empty.
            durations.append("Continuous")
        }
        let offeredDurations = system.body["Boot"]?.allowedValues(of: "BootSourceOverrideEnabled")
        let target = try choose("BootSourceOverrideTarget", targets, among: offered)
        let duration = try choose("BootSourceOverrideEnabled", durations, among: offeredDurations)
        return ["BootSourceOverrideTarget": .string(target), "BootSourceOverrideEnabled": .string(duration)]
    }

    /// Returns the system and its pending settings. The one that is more likely to take the override is first.
    private func bootResources() async throws -> [Document] {
        let system = try await system()
        guard let path = system.body["@Redfish.Settings", "SettingsObject"]?.link,
            let settings = try await find(path)
        else { return [system] }
        return settings.body["Boot", "BootSourceOverrideTarget"] == nil ? [system, settings] : [settings, system]
    }

    private func hasBoot(_ boot: JSONValue) async throws -> Bool {
        try await bootResources().contains { $0.body["Boot"]?.contains(boot) == true }
    }

    private func setBoot(_ boot: JSONValue) async throws {
        try await firstAccepted(of: bootResources()) { resource in
            // Supermicro needs both properties, and some others refuse one that does not change.
            let old = resource.body["Boot"] ?? [:]
            let changes = JSONValue.object((boot.objectValue ?? [:]).compactMapValues { old[$0] == $1 ? nil : $1 })
            try await firstAccepted(of: changes == boot ? [boot] : [boot, changes]) { properties in
                if properties != [:] { try await patch(resource, ["Boot": properties]) }
            }
            // Some fall back to a BIOS boot when the target changes.
            guard old["BootSourceOverrideMode"] == "UEFI" else { return }
            let changed = try await get(resource.path)
            guard changed.body["Boot", "BootSourceOverrideMode"] == "Legacy" else { return }
            var withMode = boot
            withMode["BootSourceOverrideMode"] = "UEFI"
            try await patch(changed, ["Boot": withMode])
        }
    }
}
