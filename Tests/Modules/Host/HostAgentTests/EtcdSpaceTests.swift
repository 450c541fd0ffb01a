import CorbelAPI
import Datastores
import Distributions
import Effects
import EffectsLinux
import HostStateMachine
import Networking
import TestSupport
import Testing

@Suite("The maintenance of a real etcd", .timeLimit(.minutes(3)))
struct EtcdSpaceTests {
    @Test("History that has filled the quota is freed, and the alarm ends", arguments: [true, false])
    func recovers(hasGateway: Bool) async throws {
        try await RealEtcd.with(hasGateway: hasGateway) { etcd in
            try await etcd.fill { _ in "same" }
            let steps = try await etcd.maintain()
            #expect(steps.dropFirst() == [.defragment(member: "host"), .disarm])
            #expect(try await etcd.put("after"))
            let size = try await etcd.space.size()
            #expect(size.quota == RealEtcd.quota && size.usage < 20 && size.inUse > 0)
        }
    }

    @Test("Live data keeps the alarm, until some of it is deleted")
    func keepsLiveData() async throws {
        try await RealEtcd.with(hasGateway: true) { etcd in
            try await etcd.fill { "key-\($0)" }
            #expect(try await etcd.space.observe().members.map(\.hasAlarm) == [true])
            // The file grows in steps, so the first recoveries may still find some room.
            for round in 0..<20 {
                guard try await etcd.maintain().contains(.disarm) else { break }
                try await etcd.fill { "key-\(round)-\($0)" }
            }
            #expect(try await !etcd.maintain().contains(.disarm))
            #expect(try await etcd.etcdctl(["del", "--prefix", "key-"]))
            #expect(try await etcd.maintain().last == .disarm)
        }
    }
}

/// One member, at a loopback address of its own because its port is fixed.
private struct RealEtcd: Sendable {
    static let quota: Int64 = 4 << 20
    private static let programs = packageDirectory + "/.build/tools/control-plane"

    let address = "127.\(Int.random(in: 1...254)).\(Int.random(in: 1...254)).2"
    let directory: String
    let space: any DatastoreSpace

    private init(in directory: String, hasGateway: Bool) throws {
        self.directory = directory
        guard case .etcd(var layout) = Kubeadm().datastore else { throw HostFailure(.invalid, "kubeadm has no etcd") }
        (layout.ca, layout.clientCertificate, layout.clientKey) = (
            "\(directory)/crt", "\(directory)/crt", "\(directory)/key"
        )
        (layout.dataDirectory, layout.hasGateway) = ("\(directory)/data", hasGateway)
        layout.localMetrics = "http://\(address):2381/metrics"
        let effects = DatastoreEffects(files: LinuxFiles(), commands: SubprocessRunner(), time: SystemClock()) {
            try TLSHTTPClient($0, usesHTTP2: false)
        }
        let client = DatastoreConfiguration.etcd(layout).client(at: address, effects: effects)
        space = try #require(client.space)
    }

    static func with(hasGateway: Bool, _ body: @escaping @Sendable (RealEtcd) async throws -> Void) async throws {
        try await ScratchDirectory.with { directory in
            let etcd = try RealEtcd(in: directory, hasGateway: hasGateway)
            try await runTogether([
                etcd.serve,
                {
                    try await until { try await etcd.put("first") }
                    try await body(etcd)
                },
            ])
        }
    }

    private func serve() async throws {
        let script = """
            openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out crt -subj /CN=etcd -addext subjectAltName=IP:$1
            exec "$2" --name=host --data-dir=data --quota-backend-bytes=\(Self.quota) --backend-batch-limit=1 \
                --cert-file=crt --key-file=key --trusted-ca-file=crt --listen-metrics-urls=http://$1:2381 \
                --listen-client-urls=https://$1:2379 --advertise-client-urls=https://$1:2379 \
                --listen-peer-urls=http://$1:2380 --initial-advertise-peer-urls=http://$1:2380 \
                --initial-cluster=host=http://$1:2380 --log-level=error
            """
        let result = try await run("sh", ["-ec", script, "sh", address, Self.programs + "/etcd"])
        try Task.checkCancellation()
        Issue.record("etcd has ended: \(result.failureReason)")
    }

    private func run(_ program: String, _ arguments: [String], input: [UInt8] = []) async throws -> CommandResult {
        try await SubprocessRunner().run(
            Command(program, arguments, workingDirectory: directory, input: input, timeout: .seconds(180)))
    }

    func etcdctl(_ words: [String], input: [UInt8] = []) async throws -> Bool {
        let options = ["--endpoints=https://\(address):2379", "--cacert=crt", "--cert=crt", "--key=key"]
        return try await run(Self.programs + "/etcdctl", options + words, input: input).isSuccess
    }

    func put(_ key: String) async throws -> Bool {
        try await etcdctl(["put", key], input: Array(repeating: UInt8(ascii: "x"), count: 100_000))
    }

    /// Writes until etcd raises its alarm.
    func fill(_ key: (Int) -> String) async throws {
        var count = 0
        try await until {
            while try await put(key(count)) { count += 1 }
            return try await space.observe().alarm == .noSpace
        }
    }

    /// Performs the steps of a recovery, and returns them.
    func maintain() async throws -> [EtcdMaintenance.Step] {
        var maintenance = EtcdMaintenance(host: "host")
        var steps: [EtcdMaintenance.Step] = []
        while let step = maintenance.nextStep(for: try await space.observe(), hosts: nil, at: .zero) {
            try await space.perform(step)
            steps.append(step)
        }
        return steps
    }
}
