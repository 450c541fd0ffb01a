import Effects
import NIOCore
import NIOPosix

extension ClientBootstrap {
    /// Connects to a server, and looks it up only if it is a name.
    ///
    /// SwiftNIO would look up an address too, and each event loop does its lookups one after the other. While DNS is
    /// unreachable, looking up the hub takes many seconds, and connections within the site would time out behind it.
    func connect(to server: SocketEndpoint) -> EventLoopFuture<any Channel> {
        if let address = try? SocketAddress(ipAddress: server.host, port: server.port) { return connect(to: address) }
        return connect(host: server.host, port: server.port)
    }
}
