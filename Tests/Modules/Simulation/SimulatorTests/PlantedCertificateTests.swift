import ControlLoop
import CorbelAPI
import HostStateMachine
import Simulator
import Testing

/// Proves that the invariants on certificates fire.
@Suite("Planted bugs: certificates")
struct PlantedCertificateTests {
    private static let expiring = """
        seed 1
        start bare
        at 1510s expiring-certificates a for 2500s
        at 1510s expiring-certificates b for 2500s
        at 1510s expiring-certificates c for 2500s
        at 6000s compaction
        """

    private static let outage = """
        seed 1
        start bare
        at 1510s power-cut a for 1500s
        at 1510s power-cut b for 1500s
        at 1510s power-cut c for 1500s
        at 1520s expiring-certificates a for 900s
        at 1520s expiring-certificates b for 900s
        at 1520s expiring-certificates c for 900s
        at 6000s compaction
        """

    /// Failures of a step that never runs. They must not suppress a violation.
    private static let unusedFailures = """

        at 1500s failing snapshot on a by 1
        at 1500s failing snapshot on b by 1
        at 1500s failing snapshot on c by 1
        """

    private func violated(
        _ text: String, _ plant: (inout SimulationConfiguration) -> Void = { _ in }
    ) throws -> Set<String> {
        var configuration = SimulationConfiguration.one
        plant(&configuration)
        return Set(
            Simulation(try Script(parsing: text), configuration: configuration).run().violations.map(\.invariant))
    }

    @Test("No invariant is violated without a planted bug")
    func passesWithoutPlantedBug() throws {
        #expect(try violated(Self.expiring) == [])
        #expect(try violated(Self.outage) == [])
    }

    @Test("A leader that withdraws its renewal tasks is caught", arguments: ["", unusedFailures])
    func detectsWithdrawnRenewals(failures: String) throws {
        let invariants = try violated(Self.expiring + failures) {
            $0.plantedAtSite = [
                PlantedBugTests.Planted(name: "withdraw-renewals") { host, _ in
                    guard host.task?.type == .renewCertificates else { return .done }
                    var changed = host
                    changed.task = nil
                    return Outcome([.update(Unstructured(changed))])
                }
            ]
        }
        #expect(
            invariants.contains("Kubernetes certificates do not expire while Corbel can renew them"), "\(invariants)")
    }

    @Test("A leader that lets all hosts renew at once is caught")
    func detectsConcurrentRenewals() throws {
        let invariants = try violated(Self.expiring) {
            $0.plantedAtSite = [
                PlantedBugTests.Planted(name: "renew-all") { host, _ in
                    guard host.certificates?.expires.microseconds ?? .max < 1_810_000_000_000_000,
                        host.isControlPlaneMember,
                        host.task?.type != .renewCertificates
                    else { return .done }
                    var changed = host
                    changed.task = HostTask(id: "renew-all", type: .renewCertificates, epoch: 2, leaseTransitions: 9)
                    return Outcome([.update(Unstructured(changed))])
                }
            ]
        }
        #expect(invariants.contains("hosts renew their certificates one at a time"), "\(invariants)")
    }

    @Test("Hosts that renew certificates only on request are caught after a long outage")
    func detectsMissingSelfRenewal() throws {
        let invariants = try violated(Self.outage) { $0.hosts.renewBefore = .seconds(-1_000_000_000) }
        #expect(
            invariants.contains("Kubernetes certificates do not expire while Corbel can renew them"), "\(invariants)")
    }
}

extension HostMachine {
    fileprivate var isControlPlaneMember: Bool {
        self.role == .controlPlane && self.running?.kubernetesVersion.isEmpty == false
    }
}
