import CloudConfig
import CorbelAPI
import Testing

@Suite("Cloud-config documents")
struct UserDataTests {
    private static let key = JSONValue("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + String(repeating: "A", count: 43))

    private static func boot(_ step: JSONValue) -> JSONValue { ["stages": ["boot": [step]]] }

    /// Returns the last part of the paths of the fields that a stage carries out, without repetitions.
    private func fields(of plan: StagePlan, _ stage: StageName) -> [String] {
        plan.steps(for: stage).flatMap(\.actions).reduce(into: []) { fields, action in
            let field = String(action.field.replacing(/^userData\.(?:stages\..*?\]\.)?/, with: ""))
            if fields.last != field { fields.append(field) }
        }
    }

    @Test("Every stage has its steps, between those of .before and .after", arguments: StageName.allCases)
    func ordersSteps(_ stage: StageName) throws {
        var document: JSONValue = [:]
        for key in stage.keys { document["stages", key] = [["name": .string(key)]] }
        let names = try StagePlan.parse(document).steps(for: stage).compactMap(\.name)
        #expect(names == ["\(stage.rawValue).before", stage.rawValue, "\(stage.rawValue).after"])
    }

    @Test("The keys of a step run in yip's order")
    func ordersKeysOfStep() throws {
        let step: JSONValue = [
            "environment": ["A": 1], "systemctl": [:], "timesyncd": ["NTP": "a"], "modules": ["nfs"],
            "authorized_keys": ["root": [Self.key]], "users": ["ops": [:]], "sysctl": ["vm.swappiness": 0],
            "hostname": "till-{{ trunc 4 .MachineID }}", "commands": ["true"],
            "files": [["path": "/etc/a", "permission": "0600", "owner_string": "root"]],
            "directories": [["path": "/etc/b", "permissions": 0o750, "owner": 0, "group": 0]],
            "dns": ["nameservers": ["192.0.2.1"]], "systemd_firstboot": ["keymap": "de"],
        ]
        #expect(UserData.warnings(of: Self.boot(step)) == [])
        #expect(
            fields(of: try UserData(Self.boot(step)).perBoot, .boot) == [
                "dns", "directories[0]", "files[0]", "commands[0]", "hostname", "sysctl", "users.ops",
                "authorized_keys.root", "modules", "timesyncd", "systemctl", "environment", "systemd_firstboot",
            ])
    }

    @Test("The keys of cloud-init set up a new OS image, users first; hostname and bootcmd run at every boot")
    func ordersCloudInitKeys() throws {
        let data = try UserData([
            "runcmd": ["a", ["b", 1]], "bootcmd": ["c"], "hostname": "till", "ntp": ["pools": ["a"]],
            "timezone": "Etc/UTC", "write_files": [["path": "/etc/a", "owner": "ops:ops"]], "ssh_pwauth": false,
            "users": ["ops"], "groups": [["tills": ["ops"]]], "mounts": [["sdb", "/mnt/a"]],
        ])
        #expect(
            fields(of: data.perInstance, .boot) == [
                "groups[0].tills", "mounts[0]", "users[0]", "groups[0].tills", "ssh_pwauth", "write_files[0]",
                "timezone", "ntp", "runcmd",
            ])
        #expect(StageName.allCases.flatMap { fields(of: data.perBoot, $0) } == ["hostname", "bootcmd"])
    }

    @Test("ownerstring replaces the numbers", arguments: [("", "0:0"), ("ops", "ops:"), ("ops:adm", "ops:adm")])
    func readsOwner(text: String, owner: String) throws {
        let file: JSONValue = ["path": "/etc/a", "owner": 0, "group": 0, "ownerstring": .string(text)]
        let plain: JSONValue = ["path": "/etc/a", "owner": .string(owner)]
        #expect(try UserData(Self.boot(["files": [file]])) == UserData(Self.boot(["files": [plain]])))
    }

    private static let refused: [(JSONValue, String, String)] = [
        ("secret", "", "must be an object"),
        (["stages": ["bot": []]], ".stages.bot", "the stages are rootfs"),
        (["stages": ["boot": "secret"]], ".stages.boot", "must be a list"),
        (["stages": ["boot": ["name": "secret"]]], ".stages.boot", "a list of steps"),
        (["boot.after": []], ".boot.after", "below `stages`"), (["kcrypt": [:]], ".kcrypt", "no key server"),
        (boot(["command": []]), ".stages.boot[0].command", "did you mean commands?"),
        (boot(["script": []]), ".stages.boot[0].script", "supported here"),
        (boot(["commands": [["a": "secret"]]]), ".stages.boot[0].commands[0]", "must be a string"),
        (boot(["commands": ["{{ .Values.secret }}"]]), ".stages.boot[0].commands[0]", "templates can use"),
        (boot(["commands": ["{{ sha1sum .Random }}"]]), ".stages.boot[0].commands[0]", "templates can use"),
        (boot(["only_os": "*secret"]), ".stages.boot[0].only_os", "regular expression"),
        (boot(["packages": ["install": ["secret"]]]), ".stages.boot[0].packages", "Containerfile"),
        (boot(["sysctl": ["a": "secret\nb"]]), ".stages.boot[0].sysctl.a", "one line"),
        (["packages": ["secret"]], ".packages", "Containerfile"),
        (["hostname": "-secret-"], ".hostname", "must be a host name"),
        (["runcmd": "secret"], ".runcmd", "must be a list"),
        (["mounts": [["secret"]]], ".mounts[0]", "two to six"),
        (["ca_certs": ["trusted": ["secret"]]], ".ca_certs.trusted[0]", "PEM"),
        (["write_files": [["path": "secret"]]], ".write_files[0].path", "absolute"),
        (["write_files": [["path": "/etc/../secret"]]], ".write_files[0].path", "absolute"),
        (["write_files": [["path": "/etc/a", "permissions": "secret"]]], ".write_files[0].permissions", "octal"),
        (["write_files": [["path": "/etc/a", "permissions": 600]]], ".write_files[0].permissions", "leading zero"),
        (["write_files": [["path": "/etc/a", "permissions": 440]]], ".write_files[0].permissions", "leading zero"),
        (
            ["write_files": [["path": "/etc/a", "encoding": "b64", "content": "?"]]], ".write_files[0].content",
            "base64"
        ),
        (["write_files": [["path": "/etc/a", "encoding": "xz", "content": ""]]], ".write_files[0].encoding", "gz+b64"),
        (["users": [["name": "Secret secret"]]], ".users[0].name", "must be a name"),
        (["chpasswd": ["list": "ops:RANDOM"]], ".chpasswd.list", "random"),
        (["ssh_authorized_keys": [key, "github:secret"]], ".ssh_authorized_keys[1]", "paste the key itself"),
        (["ssh_authorized_keys": ["ssh-rsa AAAA secret"]], ".ssh_authorized_keys[0]", "public SSH key"),
    ]

    @Test("An invalid field is reported with its path and the reason, and without its value", arguments: refused)
    func refuses(document: JSONValue, path: String, reason: String) {
        let problems = UserData.problems(of: document)
        #expect(problems.map(\.field) == ["userData" + path])
        #expect(problems.allSatisfy { $0.detail.contains(reason) && !$0.description.lowercased().contains("secret") })
        #expect(throws: StatusError.self) { try UserData(document) }
    }

    private static let doubtful: [(JSONValue, String)] = [
        (["k3s": ["enabled": true]], "k3s: has no effect"),
        (["users": ["default"]], "users[0]: has no effect"),
        (["users": [["name": "ops", "passwd": "secret"]]], "users[0].passwd: every host stores"),
        (["write_files": [["path": "/usr/local/bin/secret"]]], "write_files[0].path: the step fails unless"),
        (["stages": ["kairos-install.pre": []]], "stages.kairos-install.pre: has no effect"),
        (boot(["layout": [:]]), "stages.boot[0].layout: has no effect"),
        (boot(["if": ["-f secret"], "commands": ["a"]]), "stages.boot[0].if: the step never runs"),
        (boot(["if": "secret"]), "stages.boot[0]: the step does nothing"),
        (boot(["commands": ["echo '{{ .secret }}'"]]), "stages.boot[0].commands[0]: `{{ … }}` stays"),
    ]

    @Test("What may not work as intended loads with a warning", arguments: doubtful)
    func warns(document: JSONValue, start: String) {
        let warnings = UserData.warnings(of: document)
        #expect(UserData.problems(of: document) == [])
        #expect(warnings.count == 1 && warnings.allSatisfy { $0.hasPrefix("userData." + start) }, "\(warnings)")
        #expect(!warnings.joined().contains("secret"))
    }

    @Test("A profile, which is not secret, can have a password only as a hash")
    func refusesPasswordInProfile() {
        let problems = { (text: JSONValue) in StagePlan.problems(in: Self.boot(["users": ["ops": ["passwd": text]]])) }
        #expect(problems("$6$salt$hash") == [])
        #expect(problems("secret").map(\.field) == ["stages.boot[0].users.ops.passwd"])
        #expect(problems("secret").allSatisfy { $0.value == nil })
    }

    @Test(
        "Templates of yip are expanded, and others stay",
        arguments: [
            ("a-{{ trunc 4 .MachineID }}-b", "a-0123-b"), ("{{.MachineID | trunc -2 | upper}}", "EF"),
            ("{{ upper (trunc 5 .Values.node.machineid) }}", "0123A"), ("{{ $x }} {{", "{{ $x }} {{"),
        ])
    func expandsTemplates(template: String, expected: String) throws {
        let plan = try StagePlan.parse(Self.boot(["commands": [.string(template)]]))
        let input = try #require(plan.steps(for: .boot).first?.actions.first?.input)
        let values = Dictionary(uniqueKeysWithValues: input.values.map { ($0.name, "0123abcdef") })
        #expect(String(decoding: input.expanded(with: values), as: UTF8.self) == expected)
    }
}
