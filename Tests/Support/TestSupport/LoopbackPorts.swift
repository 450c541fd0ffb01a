import Effects
import Glibc

/// TCP ports of the loopback interface, for programs that take their port as an argument.
public enum LoopbackPorts {
    /// Reserves ports while `body` runs. The kernel gives them to nobody else, but a server that binds them itself with
    /// `SO_REUSEADDR`, as nearly all do, can listen on them. Until one listens, connections are refused.
    public static func with<Value>(_ count: Int, _ body: ([Int]) async throws -> Value) async throws -> Value {
        var descriptors: [Int32] = []
        defer { for descriptor in descriptors { _ = close(descriptor) } }
        var ports: [Int] = []
        for _ in 0..<count {
            let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC, 0)
            descriptors.append(descriptor)
            ports.append(try bindToFreePort(descriptor))
        }
        return try await body(ports)
    }

    /// Binds a socket, and returns its port.
    private static func bindToFreePort(_ descriptor: Int32) throws -> Int {
        var yes: Int32 = 1
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = in_addr_t(0x7F00_0001).bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let status = withUnsafeMutablePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, socklen_t(MemoryLayout<Int32>.size))
                    | bind(descriptor, $0, length) | getsockname(descriptor, $0, &length)
            }
        }
        guard status == 0 else { throw EffectError(.ioError, "no port of the loopback interface is free") }
        return Int(UInt16(bigEndian: address.sin_port))
    }
}
