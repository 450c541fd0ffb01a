import CorbelAPI

extension CloudConfigParser {
    /// The keys of a user that are options of useradd(8) with a value.
    private static let userOptions = [("shell", "-s"), ("gecos", "-c"), ("uid", "-u"), ("primary_group", "-g")]
    /// The keys of a user that are flags of useradd(8).
    private static let userFlags = [("system", "-r"), ("no_user_group", "-N")]
    private static let passwordKeys = ["hashed_passwd", "passwd", "plain_text_passwd"]

    /// The fields of the lines in /etc/passwd, /etc/group and /etc/shadow, by the kind of entity.
    private static let entityFields = [
        "user": ["username", "password", "uid", "gid", "info", "homedir", "shell"],
        "group": ["group_name", "password", "gid", "users"],
        "shadow": [
            "username", "password", "last_changed", "minimum_changed", "maximum_changed", "warn", "inactive", "expire",
            "reserved",
        ],
    ]

    /// Reads an entry of cloud-init's `users`: a name, or an object with a name.
    mutating func listedUser(_ item: FieldReader) -> [StageAction] {
        if item.json == "default" {
            warn(item, "has no effect: hosts have no default user")
            return []
        }
        let isName = item.json.stringValue != nil
        guard let name = accountName(isName ? item : required("name", of: item)) else { return [] }
        return user(isName ? FieldReader(json: [:], path: item.path) : item, named: name)
    }

    mutating func user(_ field: FieldReader, named name: String) -> [StageAction] {
        let item = FieldReader(json: field.json.isNull ? [:] : field.json, path: field.path)
        let others = ["name", "homedir", "no_create_home", "lock_passwd", "groups", "sudo", "ssh_authorized_keys"]
        let supported = (Self.userOptions + Self.userFlags).map(\.0) + Self.passwordKeys + others
        checkKeys(of: item, supported) { UnsupportedKey.user[$0] }
        guard isAccountName(name, at: item) else { return [] }
        if let other = item.child("name"), other.json != .string(name) { refuse(other, "must be the same as the key") }
        var options = [item.flag("no_create_home", &errors) == true ? "-M" : "-m"]
        for (key, option) in Self.userOptions { options += line(item.child(key)).map { [option, $0] } ?? [] }
        for (key, flag) in Self.userFlags where item.flag(key, &errors) == true { options.append(flag) }
        let home = path(item.child("homedir")) ?? "/home/\(name)"
        let primary = item.child("primary_group").flatMap { $0.json.intValue == nil ? accountName($0) : nil }
        var actions = [StageAction.account(item.path, name, home: home, group: primary ?? "", options: options)]
        actions += names(item.child("groups")).map { .member("\(item.path).groups", name, of: $0) }
        actions += password(of: item, named: name)
        if let sudo = item.child("sudo"), sudo.json != false {
            let rules = sudo.json.arrayValue == nil ? [line(sudo)].compactMap(\.self) : lines(sudo)
            actions += StageAction.sudo(sudo.path, name, rules: rules)
        }
        return actions + (item.child("ssh_authorized_keys").map { keys($0, for: name) } ?? [])
    }

    mutating func keys(_ field: FieldReader, for user: String) -> [StageAction] {
        var keys: [String] = []
        for item in field.items(&errors) {
            let lines = SSHKey.lines(in: item.text(&errors) ?? "")
            if !lines.allSatisfy(SSHKey.isValid) { refuseWithoutValue(item, SSHKey.requirement) }
            keys += lines
        }
        return isAccountName(user, at: field) && !keys.isEmpty ? [.authorize(field.path, keys, for: user)] : []
    }

    /// Reads cloud-init's `groups`: names, or objects with the members of each group.
    mutating func groups(_ field: FieldReader) -> [StageAction] {
        var actions: [StageAction] = []
        for item in field.json.arrayValue == nil ? [field] : field.items(&errors) {
            guard item.json.objectValue != nil else {
                actions += names(item).map { .group(item.path, $0) }
                continue
            }
            for (group, members) in item.fields(&errors) where isAccountName(group, at: members) {
                actions.append(.group(members.path, group))
                actions += names(members).map { .member(members.path, $0, of: group) }
            }
        }
        return actions
    }

    /// Reads cloud-init's `chpasswd`, with its `users` and the older `list` of `name:password`.
    mutating func passwords(_ field: FieldReader) -> [StageAction] {
        checkKeys(of: field, ["users", "list", "expire"])
        if let expire = field.child("expire"), expire.json != false {
            warn(expire, "has no effect: the document, not the user, decides the password")
        }
        var actions: [StageAction] = []
        for item in field.items("users", &errors) {
            checkKeys(of: item, ["name", "password", "type"])
            let (name, text) = (accountName(required("name", of: item)), line(required("password", of: item)))
            if let name, let text { actions += password(text, of: name, at: item) }
        }
        guard let list = field.child("list") else { return actions }
        for entry in list.json.stringValue?.split(separator: "\n").map(String.init) ?? lines(list) {
            let parts = entry.split(separator: ":", maxSplits: 1).map(String.init)
            guard parts.count == 2, Self.isAccountName(parts[0]) else {
                refuseWithoutValue(list, "each entry must be `name:password`")
                continue
            }
            actions += password(parts[1], of: parts[0], at: list)
        }
        return actions
    }

    /// Reads one of yip's entities: a line of /etc/passwd or its like, written as YAML without nesting.
    mutating func entity(_ item: FieldReader, isDeleted: Bool) -> StageAction? {
        checkKeys(of: item, ["path", "entity"])
        guard let field = required("entity", of: item), let text = field.text(&errors) else { return nil }
        var values: [String: String] = [:]
        for line in text.split(separator: "\n") {
            let match = line.wholeMatch(of: /(\w+):\s*["']?([^:"']*?)["']?\s*/)
            values[String(match?.1 ?? "")] = String(match?.2 ?? "")
        }
        let kind = values.removeValue(forKey: "kind") ?? ""
        guard let keys = Self.entityFields[kind], values.keys.allSatisfy(keys.contains),
            let name = values[keys[0]], Self.isAccountName(name)
        else {
            refuseWithoutValue(field, "must be of the kind user, group or shadow, with a name; or use `users` instead")
            return nil
        }
        if !isDeleted { warn(item, "the entry stays on hosts if it is removed here; those of `users` do not") }
        let file = path(item.child("path")) ?? (kind == "user" ? "/etc/passwd" : "/etc/\(kind)")
        let entry = keys.map { values[$0] ?? "" }.joined(separator: ":")
        var action = StageAction.lines(item.path, in: file, matching: "^\(name):", isDeleted ? [] : [entry])
        // These files have to agree with each other, so none may return to an earlier state alone.
        action.change = nil
        return action
    }

    private mutating func password(of user: FieldReader, named name: String) -> [StageAction] {
        let field = Self.passwordKeys.compactMap(user.child).first
        let actions = field.flatMap { field in line(field).map { password($0, of: name, at: field) } } ?? []
        guard user.flag("lock_passwd", &errors) == true else { return actions }
        if let field { warn(field, "has no effect: `lock_passwd` is true") }
        return [.password(user.path, name, "*", isHash: true)]
    }

    private mutating func password(_ text: String, of user: String, at field: FieldReader) -> [StageAction] {
        let isHash = text.wholeMatch(of: /[!*]+|!?\$[0-9a-z]+\$[^:\s]+/) != nil
        let advice = "use a hash, which `openssl passwd -6` prints"
        if !isHash, !isSecret || ["", "R", "RANDOM"].contains(text) {
            let problem = isSecret ? "must not be empty or random" : "everyone who can read the profile would see it"
            refuseWithoutValue(field, "\(problem); \(advice)")
        } else if !isHash {
            warn(field, "every host stores this password in plain text; \(advice)")
        }
        return [.password(field.path, user, text, isHash: isHash)]
    }

    /// Returns the names of users or groups from a list, or from a text with commas.
    private mutating func names(_ field: FieldReader?) -> [String] {
        guard let field, !field.json.isNull else { return [] }
        guard let text = field.json.stringValue else { return field.items(&errors).compactMap { accountName($0) } }
        return text.split { $0 == "," || $0 == " " }.map(String.init).filter { isAccountName($0, at: field) }
    }

    private mutating func accountName(_ field: FieldReader?) -> String? {
        guard let field, let name = field.text(&errors), isAccountName(name, at: field) else { return nil }
        return name
    }

    private mutating func isAccountName(_ name: String, at field: FieldReader) -> Bool {
        if Self.isAccountName(name) { return true }
        errors.append(.invalid(field.path, .string(name), "must be a name of at most 32 of a-z, 0-9, `_`, `-` and `.`"))
        return false
    }

    private static func isAccountName(_ name: String) -> Bool { name.wholeMatch(of: /[a-z_][-a-z0-9_.]{0,31}/) != nil }
}
