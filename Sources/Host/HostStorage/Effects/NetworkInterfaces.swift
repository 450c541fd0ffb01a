public import CorbelAPI
import Effects
public import HostStateMachine

/// The host's network interfaces, through the program `ip`.
public struct NetworkInterfaces: Sendable {
    let effects: HostEffects

    public init(effects: HostEffects) {
        self.effects = effects
    }

    /// Returns a failure if no interface has the host's own address, for example because the system lacks the driver
    /// of the network card. A card without a carrier points to a cable or a switch, not to the system.
    public func health(of address: String) async throws -> HealthSignal {
        guard let holders = try await query(["address", "show", "up", "to", address]), holders.isEmpty,
            let running = try await query(["-details", "link", "show", "up"])
        else { return .healthy }
        // Virtual interfaces such as bridges report their kind; a physical card in a bridge reports only the kind of
        // its master.
        let isUnplugged = running.contains { interface in
            interface["linkinfo", "info_kind"] == nil && interface["flags"]?.stringList?.contains("NO-CARRIER") == true
        }
        return isUnplugged ? .healthy : .failing("no interface that is up has the address \(address)")
    }

    /// Returns the JSON output of `ip`, for example of `address show up`; `nil` if `ip` prints nothing, as some
    /// versions do if nothing matches.
    public func query(_ words: [String]) async throws -> [JSONValue]? {
        let output = try await run(["-json"] + words)
        if output.isEmpty { return nil }
        // Other versions print an empty object for each interface that does not match.
        return (try JSONValue(parsing: output).arrayValue ?? []).filter { $0["ifname"] != nil }
    }

    @discardableResult
    public func run(_ words: [String]) async throws -> [UInt8] {
        let result = try await effects.commands.run(Command("ip", words))
        guard result.isSuccess else {
            throw EffectError(.ioError, "ip \(words.joined(separator: " ")): \(result.failureReason)")
        }
        return result.output
    }
}
