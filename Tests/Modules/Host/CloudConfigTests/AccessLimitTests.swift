import CloudConfig
import CorbelAPI
import Testing

@Suite("Access that a later document no longer gives")
struct AccessLimitTests {
    private func plan(_ user: JSONValue) throws -> StagePlan {
        try StagePlan.parse(["stages": ["boot": [["users": ["ada": user]]]]])
    }

    @Test(
        "What is removed or replaced ends, and what is added does not start",
        arguments: [
            (["groups": ["adm"]], [:], [:]), ([:], ["groups": ["adm"]], [:]),
            (["sudo": "ALL=(ALL) ALL"], ["sudo": "ALL=(ALL) /bin/ls"], [:]),
            (["sudo": "ALL=(ALL) ALL"], ["sudo": "ALL=(ALL) ALL"], ["sudo": "ALL=(ALL) ALL"]),
            (["passwd": "$6$a$b"], ["passwd": "$6$a$c"], [:]),
        ] as [(JSONValue, JSONValue, JSONValue)])
    func limits(running: JSONValue, later: JSONValue, expected: JSONValue) throws {
        #expect(try plan(running).limitingAccess(to: [plan(later)]) == plan(expected))
    }
}
