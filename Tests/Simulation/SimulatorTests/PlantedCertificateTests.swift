import ControlLoop
import CorbelAPI
import HostStateMachine
import Simulator
import Testing

/// Proves that the invariants on certificates fire.
@Suite("Planted bugs: certificates")
struct PlantedCertificateTests {
    private static let ending = """
        seed 1
        begin bare
        at 1510s short-certificates a for 2500s
        at 1510s short-certificates b for 2500s
        at 1510s short-certificates c for 2500s
        at 6000s compaction
        """

    private static let dark = """
        seed 1
        begin bare
        at 1510s power-cut a for 1500s
        at 1510s power-cut b for 1500s
        at 1510s power-cut c for 1500s
        at 1520s short-certificates a for 900s
        at 1520s short-certificates b for 900s
        at 1520s short-certificates c for 900s
        at 6000s compaction
        """

    /// Planned failures of a step that never comes, which excuse nothing.
    private static let unusedFailures = """

        at 1500s failing snapshot on a by 1
        at 1500s failing snapshot on b by 1
        at 1500s failing snapshot on c by 1
        """

    private func broken(
        _ text: String, _ plant: (inout SimulationConfiguration) -> Void = { _ in }
    ) throws -> Set<String> {
        var configuration = SimulationConfiguration.one
        plant(&configuration)
        return Set(Simulation(try Script(parsing: text), configuration: configuration).run().violations.map(\.invariant))
    }

    @Test("No invariant is broken without a planted bug")
    func sound() throws {
        #expect(try broken(Self.ending) == [])
        #expect(try broken(Self.dark) == [])
    }

    @Test("A leader that withdraws its renewal tasks is caught", arguments: ["", unusedFailures])
    func forgetful(failures: String) throws {
        let invariants = try broken(Self.ending + failures) {
            $0.plantedAtSite = [
                PlantedBugTests.Planted(name: "forgetful") { host, _ in
                    guard host.task?.type == .renewCertificates else { return .done }
                    var changed = host
                    changed.task = nil
                    return Outcome([.update(Unstructured(changed))])
                }
            ]
        }
        #expect(invariants.contains("Kubernetes certificates do not expire while Corbel can renew them"), "\(invariants)")
    }

    @Test("A leader that lets all hosts renew at once is caught")
    func zealous() throws {
        let invariants = try broken(Self.ending) {
            $0.plantedAtSite = [
                PlantedBugTests.Planted(name: "zealous") { host, _ in
                    guard host.certificates?.expires.microseconds ?? .max < 1_810_000_000_000_000, host.isAtSite,
                        host.task?.type != .renewCertificates
                    else { return .done }
                    var changed = host
                    changed.task = HostTask(id: "zealous", type: .renewCertificates, epoch: 2, leaseTransitions: 9)
                    return Outcome([.update(Unstructured(changed))])
                }
            ]
        }
        #expect(invariants.contains("hosts renew their certificates one at a time"), "\(invariants)")
    }

    @Test("Hosts that renew certificates only on request are caught after a long outage")
    func obedient() throws {
        let invariants = try broken(Self.dark) { $0.hosts.certificateReserve = .seconds(-1_000_000_000) }
        #expect(invariants.contains("Kubernetes certificates do not expire while Corbel can renew them"), "\(invariants)")
    }
}

extension HostMachine {
    fileprivate var isAtSite: Bool { role == .controlPlane && running?.kubernetesVersion.isEmpty == false }
}
