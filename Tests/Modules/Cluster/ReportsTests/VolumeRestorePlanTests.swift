import CorbelAPI
import Reports
import Testing

struct VolumeRestorePlanTests {
    private func disk(_ name: String, _ points: [(String, Int64)]) -> VolumeBackup {
        var backup = VolumeBackup(claim: name, in: "shop")
        backup.virtualMachine = "till"
        backup.points = points.map { id, seconds in
            VolumeBackup.Point {
                $0.id = id
                $0.time = Timestamp(seconds: seconds)
            }
        }
        return backup
    }

    private func plan(
        _ subject: String, _ change: (inout VolumeRestorePlan.Options) -> Void = { _ in }
    ) throws -> VolumeRestorePlan {
        var options = VolumeRestorePlan.Options(subject: subject)
        change(&options)
        let backups = [
            disk("data", [("d2", 905), ("d1", 105)]), disk("root", [("r2", 900), ("r1", 100)]), disk("new", []),
        ]
        return try VolumeRestorePlan(
            options, backups: backups, claims: ["root", "other"], now: Timestamp(seconds: 1000))
    }

    @Test func confirmationNamesWhatIsOverwritten() throws {
        #expect(try plan("shop/root").confirmation == "root")
        #expect(try plan("shop/root") { $0.target = "other" }.confirmation == "other")
        for harmless in [try plan("shop/data"), try plan("shop/root") { $0.target = "copy" }] {
            #expect(harmless.confirmation == nil && !harmless.restore.volumes[0].overwrite)
        }
    }

    @Test func disksOfAMachineAreFromOneTime() throws {
        let machine = try plan("shop/till") {
            $0.isVirtualMachine = true
            $0.backup = "r1"
        }
        #expect(machine.restore.volumes.map { $0.backup } == ["d1", "r1"])
        #expect(machine.confirmation == "till" && machine.text.contains("inconsistent"))
    }

    @Test func refusesWhatHasNoBackup() {
        #expect(throws: UserFacingError.self) { try plan("shop/new") }
        #expect(throws: UserFacingError.self) { try plan("other/root") }
        #expect(throws: UserFacingError.self) { try plan("shop/root") { $0.backup = "d1" } }
    }
}
