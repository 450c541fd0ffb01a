import CorbelAPI
import Testing
import VolumeBackups

struct BackupHookTests {
    private func hook(_ values: [String: String], prefix: String = "pre.") throws -> BackupHook? {
        var pod = Pod(namespace: "shop", name: "db-0")
        pod.spec = ["containers": [["name": "db"], ["name": "tools"]]]
        for (name, value) in values { pod.annotations["\(prefix)hook.backup.velero.io/\(name)"] = value }
        return try BackupHook(.before, of: pod)
    }

    @Test func readsVelerosAnnotations() throws {
        let plain = try #require(try hook(["command": "/bin/freeze now"]))
        #expect(plain.command == ["/bin/freeze now"] && plain.container == "db")
        #expect(plain.timeout == .seconds(30) && !plain.mayFail)
        let values = [
            "command": #"["sh", "-c", "a; b"]"#, "container": "tools", "timeout": "2m", "on-error": "Continue",
        ]
        let full = try #require(try hook(values, prefix: ""))
        #expect(full.command == ["sh", "-c", "a; b"] && full.container == "tools")
        #expect(full.timeout == .seconds(120) && full.mayFail)
        #expect(try hook(values, prefix: "post.") == nil)
    }

    @Test(arguments: [
        ("command", ""), ("command", "[]"), ("command", "[1]"), ("command", "['sh']"), ("container", "web"),
        ("timeout", "30"), ("timeout", "-1s"), ("on-error", "fail"),
    ])
    func namesWhatIsWrong(name: String, value: String) {
        let error = #expect(throws: StatusError.self) { try hook(["command": "true"].merging([name: value]) { $1 }) }
        #expect(error?.message.contains("velero.io/\(name) of the pod db-0 is \"\(value)\"") == true)
    }
}
