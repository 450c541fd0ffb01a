import Effects
import Glibc
import NIOCore
import NIOPosix
import Synchronization
import TestSupport
import Testing

@testable import Networking

@Suite("TCPBalancer with real sockets", .timeLimit(.minutes(1)))
struct TCPBalancerTests {
    private let time = ManualClock()

    /// Runs a balancer while `body` runs, and returns when it has ended.
    private func balance(
        _ backends: @escaping @Sendable () -> [SocketEndpoint], port: Int = 0, virtualIP: String? = nil,
        limits: TCPBalancer.Limits = TCPBalancer.Limits(), client: String? = nil,
        during body: (SocketEndpoint) async throws -> Void
    ) async throws {
        let balancer = TCPBalancer(time: time, limits: limits)
        let host = virtualIP ?? "127.0.0.1"
        let (ports, continuation) = AsyncStream<Int>.makeStream()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                defer { continuation.finish() }
                do {
                    try await balancer.forward(
                        from: SocketEndpoint(host: host, port: port), isVirtual: virtualIP != nil,
                        admitting: { client == nil || $0 == client }, to: { backends() },
                        onListening: { continuation.yield($0) })
                } catch is CancellationError {}
            }
            for await port in ports {
                try await body(SocketEndpoint(host: host, port: port))
                break
            }
            group.cancelAll()
            try await group.waitForAll()
        }
    }

    private func greeting(at endpoint: SocketEndpoint) async throws -> String {
        try await Loopback.connect(to: endpoint) { try await $0.receive(1) }
    }

    private func expect(
        _ name: String, at endpoint: SocketEndpoint, sourceLocation: SourceLocation = #_sourceLocation
    ) async throws {
        let greeting = try await greeting(at: endpoint)
        #expect(greeting == name, sourceLocation: sourceLocation)
    }

    @Test("A connection goes to the first backend, or to the next one if that is down")
    func failsOverToNextBackend() async throws {
        try await Loopback.serve("A") { a in
            try await Loopback.serve("B") { b in
                try await balance({ [a, b] }) { try await expect("A", at: $0) }
                try await Loopback.withUnusedEndpoint { absent in
                    try await balance({ [absent, b, a] }) { try await expect("B", at: $0) }
                }
            }
        }
    }

    @Test("A backend that does not respond in time is skipped")
    func skipsSlowBackend() async throws {
        let unresponsive = UnresponsiveListener()
        var limits = TCPBalancer.Limits()
        // Long enough for the backend that responds, even on a busy machine.
        limits.connectTimeout = .seconds(2)
        try await Loopback.serve("B") { b in
            try await balance({ [unresponsive.endpoint, b] }, limits: limits) {
                try await expect("B", at: $0)
            }
        }
    }

    @Test("An address is reached without a name server")
    func connectsWithoutDNS() async throws {
        try await Loopback.serve("A") { backend in
            let bootstrap = ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup).resolver(NoNames())
            let channel = try await bootstrap.connect(to: backend).get()
            channel.close(promise: nil)
        }
    }

    @Test("A backend that refused is tried last until its penalty has passed")
    func triesFailedBackendLast() async throws {
        try await Loopback.withUnusedEndpoint { absent in
            try await Loopback.serve("B") { b in
                try await balance({ [absent, b] }) { balancer in
                    try await expect("B", at: balancer)
                    try await Loopback.serve("A", port: absent.port) { _ in
                        try await expect("B", at: balancer)
                        await time.advance(by: .seconds(10))
                        try await expect("A", at: balancer)
                    }
                }
            }
        }
    }

    @Test("Only a client with an admitted address reaches a backend")
    func admitsByAddress() async throws {
        try await Loopback.serve("A") { a in
            try await balance({ [a] }, client: "127.0.0.1") { try await expect("A", at: $0) }
            try await balance({ [a] }, client: "127.0.0.2") { balancer in
                let received = try await Loopback.connect(to: balancer) { await $0.receiveAll() }
                #expect(received == "")
            }
        }
    }

    @Test("A client is disconnected if no backend accepts, or none is known")
    func disconnectsWithoutBackend() async throws {
        try await Loopback.withUnusedEndpoint { absent in
            for backends in [[], [absent]] {
                let current: @Sendable () -> [SocketEndpoint] = { backends }
                try await balance(current) { balancer in
                    let received = try await Loopback.connect(to: balancer) { await $0.receiveAll() }
                    #expect(received == "")
                }
            }
        }
    }

    @Test("A client's end of input reaches the backend, whose response still arrives")
    func supportsHalfClose() async throws {
        let counting: @Sendable (Socket) async throws -> Void = { socket in
            try await socket.executeThenClose { inbound, outbound in
                var count = 0
                for try await bytes in inbound { count += bytes.readableBytes }
                try await outbound.write(ByteBuffer(string: "\(count)"))
            }
        }
        try await Loopback.serve(counting) { backend in
            try await balance({ [backend] }) { balancer in
                let count = 1 << 20
                let response = try await Loopback.connect(to: balancer) { client in
                    for _ in 0..<16 { try await client.send(count: count, of: 7) }
                    client.output.finish()
                    return await client.receiveAll()
                }
                #expect(response == "\(16 * count)")
            }
        }
    }

    @Test("A client gets all that a backend sent before it closed, whichever ends first", arguments: [false, true])
    func deliversBytesAfterBackendCloses(clientEndsFirst: Bool) async throws {
        let count = 1 << 20
        let talk: @Sendable (Socket) async throws -> Void = { socket in
            try await socket.executeThenClose { _, _ in
                // Returns once the kernel has the bytes, so that closing loses none.
                for _ in 0..<16 { try await socket.channel.writeAndFlush(ByteBuffer(repeating: 7, count: count)).get() }
            }
        }
        try await Loopback.serve(talk) { backend in
            try await balance({ [backend] }) { balancer in
                let received = try await Loopback.connect(to: balancer) { client in
                    if clientEndsFirst { client.output.finish() }
                    return await client.receiveAll().utf8.count
                }
                #expect(received == 16 * count)
            }
        }
    }

    @Test("A backend that fails during a connection ends that of the client", arguments: [false, true])
    func backendFailureClosesClient(withReset: Bool) async throws {
        let die: @Sendable (Socket) async throws -> Void = { socket in
            if withReset {
                let options = try #require(socket.channel as? any SocketOptionProvider)
                try await options.setSoLinger(linger(l_onoff: 1, l_linger: 0)).get()
            }
            try await socket.executeThenClose { inbound, _ in
                var input = inbound.makeAsyncIterator()
                _ = try await input.next()
            }
        }
        try await Loopback.serve(die) { backend in
            try await balance({ [backend] }) { balancer in
                try await Loopback.connect(to: balancer) { client in
                    try await client.send("die")
                    #expect(await client.receiveAll() == "")
                }
            }
        }
    }

    @Test("Many simultaneous connections stay separate")
    func keepsConnectionsSeparate() async throws {
        try await Loopback.serve("A") { backend in
            try await balance({ [backend] }) { balancer in
                try await withThrowingDiscardingTaskGroup { group in
                    for number in 0..<200 {
                        group.addTask {
                            let text = String(repeating: "\(number),", count: 5_000)
                            let received = try await Loopback.connect(to: balancer) { client in
                                try await client.send(text)
                                client.output.finish()
                                return await client.receiveAll()
                            }
                            let isWhole = received == "A" + text
                            #expect(isWhole)
                        }
                    }
                }
            }
        }
    }

    @Test("A connection beyond the limit is closed at once, and one that ends frees its place")
    func enforcesConnectionLimit() async throws {
        var limits = TCPBalancer.Limits()
        limits.connections = 2
        try await Loopback.serve("A") { backend in
            try await balance({ [backend] }, limits: limits) { balancer in
                try await Loopback.connect(to: balancer) { first in
                    #expect(try await first.receive(1) == "A")
                    try await Loopback.connect(to: balancer) { second in
                        #expect(try await second.receive(1) == "A")
                        let third = try await Loopback.connect(to: balancer) { await $0.receiveAll() }
                        #expect(third == "")
                    }
                }
                // The balancer notices the end shortly after the client.
                try await until { try await Loopback.connect(to: balancer) { await $0.receiveOnce() } == "A" }
            }
        }
    }

    @Test("Connections to a backend that left the list are closed, and an empty list changes nothing")
    func closesConnectionsToRemovedBackends() async throws {
        try await Loopback.serve("A") { a in
            try await Loopback.serve("B") { b in
                let list = EndpointList([a, b])
                try await balance({ list.endpoints }) { balancer in
                    try await Loopback.connect(to: balancer) { client in
                        #expect(try await client.receive(1) == "A")
                        list.endpoints = []
                        await time.advance(by: .seconds(5))
                        try await client.send("still there?")
                        #expect(try await client.receive(12) == "still there?")
                        list.endpoints = [b]
                        await time.advance(by: .seconds(5))
                        #expect(await client.receiveAll() == "")
                    }
                    try await expect("B", at: balancer)
                }
            }
        }
    }

    @Test("A balancer that stops closes its connections and releases its port")
    func cancellationReleasesPort() async throws {
        try await Loopback.serve("A") { backend in
            try await Loopback.withUnusedEndpoint { balancer in
                try await balance({ [backend] }, port: balancer.port) { try await expect("A", at: $0) }
                await #expect(throws: (any Error).self) { try await greeting(at: balancer) }
                try await balance({ [backend] }, port: balancer.port) { try await expect("A", at: $0) }
            }
        }
    }

    @Test("A balancer that stops disconnects its clients, including those that wait for a backend")
    func cancellationWhileConnecting() async throws {
        let unresponsive = UnresponsiveListener()
        try await Loopback.serve("A") { backend in
            for candidate in [backend, unresponsive.endpoint] {
                let received = try await withThrowingTaskGroup(of: String.self) { group in
                    let (greetings, continuation) = AsyncStream<Void>.makeStream()
                    try await balance({
                        continuation.finish()
                        return [candidate]
                    }) { balancer in
                        group.addTask { try await Loopback.connect(to: balancer) { await $0.receiveAll() } }
                        for await _ in greetings {}
                    }
                    return try await group.next()
                }
                #expect(received == "" || received == "A")
            }
        }
    }

    @Test("A balancer and its backend can stop while clients connect")
    func cancellationWhileAccepting() async throws {
        for _ in 0..<100 {
            var attempts: [EventLoopFuture<any Channel>] = []
            try await Loopback.serve("A") { backend in
                try await balance({ [backend] }) { balancer in
                    let bootstrap = ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
                    for _ in 0..<8 { attempts += [balancer, backend].map(bootstrap.connect(to:)) }
                    _ = try await attempts[0].get()
                }
            }
            // Clients that came too late were refused.
            for attempt in attempts { try? await attempt.get().close() }
        }
    }

    @Test("A virtual IP is served beside a server that shares the port on all addresses, which can also restart")
    func sharesPortWithServer() async throws {
        try await Loopback.serve("B") { b in
            try await Loopback.withUnusedEndpoint { own in
                func expectBoth(_ virtual: SocketEndpoint) async throws {
                    // The kernel spreads connections among listeners that are equally specific.
                    for _ in 0..<20 { try await expect("B", at: virtual) }
                    try await expect("A", at: own)
                }
                try await Loopback.serve("A", port: own.port, sharesPort: true) { _ in
                    try await balance({ [b] }, port: own.port, virtualIP: "127.0.0.9") { try await expectBoth($0) }
                }
                try await balance({ [b] }, port: own.port, virtualIP: "127.0.0.9") { virtual in
                    try await Loopback.serve("A", port: own.port, sharesPort: true) { _ in
                        try await expectBoth(virtual)
                    }
                }
            }
        }
    }

    @Test("A balancer listens on a virtual IP before the machine has it")
    func listensOnUnassignedVirtualIP() async throws {
        try await balance({ [] }, virtualIP: "192.0.2.1", during: { #expect($0.port > 0) })
    }

    @Test("Nothing else can listen on an address that is no virtual IP")
    func bindsExclusively() async throws {
        let none: @Sendable () -> [SocketEndpoint] = { [] }
        try await balance(none) { balancer in
            await #expect(throws: IOError.self) {
                try await Loopback.serve("A", port: balancer.port, sharesPort: true) { _ in }
            }
        }
    }

    @Test("A port in use is busy, and the address of another machine is invalid")
    func mapsListenErrors() async throws {
        func failure(_ endpoint: SocketEndpoint) async -> EffectError? {
            do {
                try await TCPBalancer(time: time).forward(from: endpoint, to: { [] }, onListening: { _ in })
                return nil
            } catch {
                return error as? EffectError
            }
        }
        try await Loopback.serve("A") { #expect(await failure($0)?.code == .busy) }
        let foreign = await failure(SocketEndpoint(host: "192.0.2.1", port: 0))
        #expect(foreign?.code == .invalid)
        #expect(foreign?.message == "cannot listen on 192.0.2.1:0: Cannot assign requested address")
        #expect(await failure(SocketEndpoint(host: "no address", port: 0))?.code == .invalid)
    }
}

/// A list that a test changes while a balancer reads it.
private final class EndpointList: Sendable {
    private let state: Mutex<[SocketEndpoint]>

    init(_ endpoints: [SocketEndpoint]) { state = Mutex(endpoints) }

    var endpoints: [SocketEndpoint] {
        get { state.withLock { $0 } }
        set { state.withLock { $0 = newValue } }
    }
}

/// A resolver that finds nothing.
private struct NoNames: Resolver {
    private var failure: EventLoopFuture<[SocketAddress]> {
        MultiThreadedEventLoopGroup.singleton.next().makeFailedFuture(ChannelError.operationUnsupported)
    }

    func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> { failure }
    func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> { failure }
    func cancelQueries() {}
}
