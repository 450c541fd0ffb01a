import CorbelAPI
import Effects
import EffectsLinux
import Foundation
import Networking
import ResourceStore
import StoreEtcd
import Testing

@Suite("EtcdStore", .serialized, .timeLimit(.minutes(4)))
struct EtcdStoreTests {
    @Test("A watch survives a crash of etcd, without gaps or repeated events")
    func watchSurvivesCrash() async throws {
        try await withEtcdPlace { directory, port, peerPort in
            let first = try await EtcdProcess(directory: directory, port: port, peerPort: peerPort)
            try await withStore(EtcdStore.Configuration(endpoints: [first.endpoint])) { store in
                let events = try await store.watch("/corbel/", after: nil).makeAsyncIterator()
                let before = try await put("/corbel/a", to: store)
                #expect(try await events.next() == before)
                first.kill()
                await #expect(throws: StatusError.self) { _ = try await store.get("/corbel/a") }
                let second = try await EtcdProcess(directory: directory, port: port, peerPort: peerPort)
                defer { second.stop() }
                let after = try await put("/corbel/b", to: store)
                #expect(try await events.next() == after)
            }
        }
    }

    @Test("Servers with the same etcd see each other's writes")
    func serversSeeEachOthersWrites() async throws {
        try await withEtcd { etcd in
            let configuration = EtcdStore.Configuration(endpoints: [etcd.endpoint])
            try await withStore(configuration) { one in
                try await withStore(configuration) { two in
                    let events = try await one.watch("/corbel/", after: nil).makeAsyncIterator()
                    let event = try await put("/corbel/a", to: two)
                    #expect(try await events.next() == event)
                    #expect(try await one.list("/").entries.map(\.key) == ["/corbel/a"])
                }
            }
        }
    }

    @Test("Compaction waits for the stream, so that a watch still receives every earlier change")
    func compactionWaitsForStream() async throws {
        try await withEtcd { etcd in
            let configuration = EtcdStore.Configuration(endpoints: [etcd.endpoint])
            let httpClient = try TLSHTTPClient(ClientIdentity())
            let store = try await EtcdStore.connect(configuration, httpClient: httpClient, time: SystemClock())
            let events = try await store.watch("/corbel/", after: nil).makeAsyncIterator()
            let first = try await put("/corbel/a", to: store)
            let second = try await put("/corbel/b", to: store)
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await store.compact(second.revision) }
                group.addTask { try await store.run(logger: quiet) }
                defer { group.cancelAll() }
                try await group.next()
                #expect(try await events.next() == first)
                #expect(try await events.next() == second)
            }
        }
    }

    @Test("Changing the fence locks out all stores that write behind it")
    func fenceLocksOutWriters() async throws {
        try await withEtcd { etcd in
            var configuration = EtcdStore.Configuration(endpoints: [etcd.endpoint])
            try await withStore(configuration) { owner in
                let fence = try await put("/corbel/fence", to: owner)
                configuration.fence = .init("/corbel/fence", at: fence.revision)
                try await withStore(configuration) { store in
                    let event = try await put("/corbel/a", to: store)
                    let again = try await store.put("/corbel/a", [2], expecting: .absent)
                    #expect(again == .mismatch(current: StoreEntry("/corbel/a", [1], event.revision)))
                    _ = try await owner.put("/corbel/fence", [2], expecting: .revision(fence.revision))
                    let error = await #expect(throws: StatusError.self) {
                        _ = try await store.delete("/corbel/a", expecting: event.revision)
                    }
                    #expect(error?.reason == .serviceUnavailable)
                    #expect(try await store.get("/corbel/a") != nil)
                }
            }
        }
    }

    @Test("Keys outside the root are refused")
    func rejectsKeysOutsideRoot() async throws {
        try await withEtcd { etcd in
            try await withStore(EtcdStore.Configuration(endpoints: [etcd.endpoint])) { store in
                for key: StoreKey in ["/other/a", "/corbel", "/corbel/", "/corbel.beacon"] {
                    let error = await #expect(throws: StatusError.self) { _ = try await put(key, to: store) }
                    #expect(error?.reason == .badRequest)
                }
                let count = try await store.count("/")
                #expect(count == 0)
            }
        }
    }

    @Test("The store presents a client certificate to an etcd that requires one")
    func presentsClientCertificate() async throws {
        try await withEtcdPlace { directory, port, peerPort in
            let pki = try TestPKI(directory: directory)
            let etcd = try await EtcdProcess(
                directory: directory, port: port, peerPort: peerPort, arguments: pki.etcdArguments, scheme: "https")
            defer { etcd.stop() }
            let configuration = EtcdStore.Configuration(endpoints: [etcd.endpoint])
            try await withStore(configuration, identity: try pki.identity) { store in
                let events = try await store.watch("/corbel/", after: nil).makeAsyncIterator()
                let event = try await put("/corbel/a", to: store)
                #expect(try await events.next() == event)
            }
            let stranger = ClientIdentity(caBundle: try pki.identity.caBundle)
            await #expect(throws: StatusError.self) { try await withStore(configuration, identity: stranger) { _ in } }
        }
    }

    private func put(_ key: StoreKey, to store: EtcdStore) async throws -> StoreEvent {
        guard case .committed(let revision) = try await store.put(key, [1], expecting: .absent) else {
            throw StatusError(.internalError, "\(key) exists")
        }
        return .put(StoreEntry(key, [1], revision), previous: nil)
    }
}

/// A CA with certificates for a server on the loopback interface and for a client, made by
/// openssl.
private struct TestPKI {
    private let directory: String

    init(directory: String) throws {
        self.directory = directory
        try openssl("req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.pem -days 2 -subj /CN=test")
        for name in ["server", "client"] {
            try Data("subjectAltName=IP:127.0.0.1\nextendedKeyUsage=serverAuth,clientAuth\n".utf8)
                .write(to: url("\(name).ext"))
            try openssl("req -newkey rsa:2048 -nodes -keyout \(name).key -out \(name).csr -subj /CN=\(name)")
            let caFlags = "-CA ca.pem -CAkey ca.key -CAcreateserial"
            try openssl("x509 -req -in \(name).csr \(caFlags) -out \(name).pem -days 2 -extfile \(name).ext")
        }
    }

    var identity: ClientIdentity {
        get throws {
            func bytes(_ name: String) throws -> [UInt8] { Array(try Data(contentsOf: url(name))) }
            return try ClientIdentity(
                caBundle: bytes("ca.pem"), certificate: bytes("client.pem"), privateKey: bytes("client.key"))
        }
    }

    var etcdArguments: [String] {
        let files = [("--cert-file", "server.pem"), ("--key-file", "server.key"), ("--trusted-ca-file", "ca.pem")]
        return ["--client-cert-auth"] + files.flatMap { [$0, url($1).path] }
    }

    private func url(_ name: String) -> URL { URL(fileURLWithPath: directory).appendingPathComponent(name) }

    private func openssl(_ arguments: String) throws {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/openssl")
        process.arguments = arguments.split(separator: " ").map(String.init)
        process.currentDirectoryURL = URL(fileURLWithPath: directory)
        process.standardError = FileHandle.nullDevice
        try process.run()
        process.waitUntilExit()
        guard process.terminationStatus == 0 else { throw StatusError(.internalError, "openssl \(arguments) failed") }
    }
}
