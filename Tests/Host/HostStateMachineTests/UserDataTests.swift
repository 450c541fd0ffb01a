import CorbelAPI
import HostStateMachine
import Testing

@Suite("User data of a cluster")
struct UserDataTests {
    @Test("The keys of cloud-init set up a new system, and stages run at every boot")
    func separatesPerInstanceFromPerBoot() throws {
        let data = try UserData([
            "hostname": "edge-1", "runcmd": ["once"],
            "stages": ["boot": [["commands": ["always"]]], "reconcile": [["commands": ["now and again"]]]],
        ])
        #expect(data.perInstance.steps(for: .initramfs).map(\.operation) == [.setHostname("edge-1")])
        #expect(data.perInstance.steps(for: .boot).map(\.operation) == [.shell("once", timeout: .seconds(600))])
        #expect(data.perBoot.steps(for: .boot).map(\.operation) == [.shell("always", timeout: .seconds(600))])
        #expect(data.perInstance.steps(for: .reconcile).isEmpty)
        #expect(data.perBoot.steps(for: .reconcile).count == 1)
        #expect(data.perBoot.steps(for: .initramfs).isEmpty)
    }

    @Test("An empty document has no steps")
    func emptyDocumentHasNoSteps() throws {
        let data = try UserData([:])
        #expect(StageName.allCases.allSatisfy { data.perInstance.steps(for: $0) == [] })
        #expect(StageName.allCases.allSatisfy { data.perBoot.steps(for: $0) == [] })
    }

    private static let wrong: [(JSONValue, String)] = [
        (["hostname": "-secret-"], "userData.hostname"),
        (["write_files": [["path": "secret", "content": "x"]]], "userData.write_files[0].path"),
        (["write_files": [["path": "/x", "permissions": "secret"]]], "userData.write_files[0].permissions"),
        (["users": [["name": "Secret secret"]]], "userData.users[0].name"),
        (["users": [["name": "ops", "passwd": "secret"]]], "userData.users[0].passwd"),
        (["runcmd": "secret"], "userData.runcmd"),
        (["packages": ["secret"]], "userData.packages"),
        (["stages": ["boot": [["commands": [["a": "secret"]]]]]], "userData.stages.boot[0].commands[0]"),
        ("secret", "userData"),
        (["secret"], "userData"),
    ]

    @Test("An invalid field is reported with its path and without its value", arguments: wrong)
    func errorsOmitValues(document: JSONValue, path: String) throws {
        let problems = UserData.problems(of: document)
        #expect(problems.map(\.field) == [path])
        #expect(problems.allSatisfy { !$0.description.lowercased().contains("secret") })
        #expect(throws: StatusError.self) { try UserData(document) }
    }
}
