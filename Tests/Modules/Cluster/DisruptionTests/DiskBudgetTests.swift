import Disruption
import Testing

@Suite struct DiskBudgetTests {
    @Test(
        "A download on a disk of 100 GiB does not make kubelet evict pods",
        arguments: [(40, true, 24), (16, true, 0), (10, true, 9), (16, false, 15)] as [(Int64, Bool, Int64)])
    func staysAboveThreshold(free: Int64, runsPods: Bool, room: Int64) {
        #expect(DiskBudget.room(free: free << 30, total: 100 << 30, runsPods: runsPods) == room << 30)
    }
}
