import Components
import CorbelAPI
import Effects
import HubSync
import TestSupport

@testable import HubConnection

extension TestHost {
    static let key = EdgeHost.key(namespace: "default", name: name)

    /// Returns the messages with which a session starts.
    static func greeting(version: String = "1", requests: JSONValue? = nil) -> [HubMessage] {
        var instructions = HostInstructions(EdgeHost(namespace: "default", name: name))
        instructions.resourceVersion = version
        instructions.requests = requests
        return [.hello(heartbeatInterval: .seconds(50), reconnectWindow: .seconds(1)), .host(instructions)]
    }

    /// Returns a session whose random pauses are half as long as they may be.
    func session(of link: HubLink, neighbours: [String] = []) -> HubSession {
        HubSession(of: Self.key, hub: link, time: time, random: Half(), logger: logger, neighbours: { neighbours })
    }
}

extension Observed<SessionState> {
    /// Acts as if the hub had pushed these messages.
    func push(_ messages: [HubMessage]) {
        change { state in for message in messages { state.receive(message, host: TestHost.key) } }
    }
}

struct Half: RandomSource {
    func bytes(_ count: Int) -> [UInt8] { [128] + [UInt8](repeating: 0, count: count - 1) }
}
