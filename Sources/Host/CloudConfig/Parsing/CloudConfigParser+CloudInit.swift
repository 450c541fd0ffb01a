import CorbelAPI

extension CloudConfigParser {
    /// The keys of cloud-init that run in the stage `boot`, in order. Users come first, so that they can own files.
    private static let bootKeys = [
        "mounts", "users", "ssh_authorized_keys", "chpasswd", "ssh_pwauth", "write_files", "ca_certs",
        "ca-certs", "timezone", "ntp", "runcmd",
    ]

    mutating func userData(_ document: FieldReader) -> (perInstance: StagePlan, perBoot: StagePlan) {
        checkKeys(
            of: document, Self.bootKeys + ["name", "stages", "groups", "hostname", "fqdn", "bootcmd"],
            unsupported: { UnsupportedKey.inDocument($0) ?? (document.child("bundles") == nil ? nil : .bundleSetting) })
        var (perInstance, perBoot) = (StagePlan(), stages(of: document))
        if let field = document.child("hostname") ?? document.child("fqdn") {
            // Every boot starts with the name that the installer gave the machine.
            perBoot.stages[.initramfs, default: []].insert(StageStep(actions: hostname(field)), at: 0)
        }
        if let field = document.child("fqdn"), document.child("hostname") != nil {
            warn(field, "has no effect: `hostname` is set")
        }
        if let field = document.child("bootcmd") {
            // As in cloud-init, the network is up, and `runcmd` is yet to come.
            perBoot.stages[.network, default: []].insert(StageStep(actions: script(field)), at: 0)
        }
        var actions = Self.bootKeys.flatMap { key in document.child(key).map { cloudInit(key, $0) } ?? [] }
        // Groups exist before their users, who may need them, but can get members only afterwards.
        let groups = document.child("groups").map { self.groups($0) } ?? []
        let position = actions.lastIndex { $0.grants.first?.kind == .account }.map { $0 + 1 } ?? 0
        actions.insert(contentsOf: groups.filter { !$0.grants.isEmpty }, at: position)
        actions.insert(contentsOf: groups.filter(\.grants.isEmpty), at: 0)
        if !actions.isEmpty { perInstance.stages[.boot] = [StageStep(actions: actions)] }
        return (perInstance, perBoot)
    }

    private mutating func cloudInit(_ key: String, _ field: FieldReader) -> [StageAction] {
        switch key {
        case "mounts": field.items(&errors).flatMap { mount($0) }
        case "users": field.items(&errors).flatMap { listedUser($0) }
        case "ssh_authorized_keys": keys(field, for: "root")
        case "chpasswd": passwords(field)
        case "ssh_pwauth": passwordAuthentication(field)
        case "write_files": field.items(&errors).compactMap { file($0, expandsTemplates: false) }
        case "ca_certs", "ca-certs": certificates(field)
        case "timezone": timezone(field)
        case "ntp": ntp(field)
        case "runcmd": script(field)
        default: preconditionFailure("the key \(key) has no actions")
        }
    }

    /// As in cloud-init, the commands share a shell, so `cd` affects the following ones. The first failure ends it.
    private mutating func script(_ field: FieldReader) -> [StageAction] {
        let commands = field.items(&errors).compactMap { shellCommand($0) }
        let text = StageText(lines: commands.map { "{ :\n\($0)\n} || exit" })
        return [StageAction(field.path, command: text, isSecret: isSecret)]
    }

    /// An entry has the fields of fstab(5), of which the first two are required.
    private mutating func mount(_ item: FieldReader) -> [StageAction] {
        let items = item.items(&errors)
        var words = items.compactMap { line($0, like: /\S+/, "a word without spaces") }
        guard (2...6).contains(items.count) else {
            refuse(item, "must have from two to six fields of fstab(5), such as [/dev/sdb1, /mnt/data]")
            return []
        }
        guard words.count == items.count, let directory = path(items[1]) else { return [] }
        if words[0].wholeMatch(of: /[a-z]+d[a-z]+\d*|nvme\w+/) != nil { words[0] = "/dev/" + words[0] }
        words += ["", "", "auto", "defaults", "0", "2"].dropFirst(words.count)
        // Otherwise a missing disk would stop every boot, and the host could not report it.
        if !words[3].contains("nofail") { words[3] += ",nofail" }
        let pattern = #"^\S+\s+"# + directory.map { $0.isLetter || $0.isNumber ? "\($0)" : "[\($0)]" }.joined() + #"\s"#
        let script = """
            if has_systemd; then systemctl daemon-reload; fi
            if is_booted && [ "$2" = now ] && ! mountpoint -q "$1"; then mount "$1"; fi
            """
        return [
            .lines(item.path, in: "/etc/fstab", matching: pattern, [words.joined(separator: " ")]),
            .directory(item.path, at: directory, mode: nil, owner: ""),
            StageAction(item.path, script: script, [directory, words[3].contains("noauto") ? "never" : "now"]),
        ]
    }

    /// sshd takes the first value that it reads.
    private mutating func passwordAuthentication(_ field: FieldReader) -> [StageAction] {
        guard let isAllowed = field.json.boolValue else {
            field.wrongType("true or false", &errors)
            return []
        }
        let text = StageText(lines: ["PasswordAuthentication \(isAllowed ? "yes" : "no")"])
        return [
            .file(field.path, at: "/etc/ssh/sshd_config.d/00-cloud-config.conf", text),
            StageAction(field.path, script: "if_active reload ssh; if_active reload sshd"),
        ]
    }

    private mutating func certificates(_ field: FieldReader) -> [StageAction] {
        checkKeys(of: field, ["trusted", "remove_defaults"])
        if let removal = field.child("remove_defaults"), removal.json != false {
            refuse(removal, "remove the default certificates in the Containerfile of the OS image")
        }
        guard let trusted = field.child("trusted") else { return [] }
        let entries = trusted.json.stringValue == nil ? trusted.items(&errors) : [trusted]
        for entry in entries where entry.json.stringValue?.contains("-----BEGIN CERTIFICATE-----") != true {
            refuseWithoutValue(entry, "must be a certificate in PEM format")
        }
        let script = #"""
            directory=/usr/local/share/ca-certificates
            [ ! -d /etc/pki/trust ] || directory=/etc/pki/trust/anchors
            cat > $directory/.cloud-config && mv $directory/.cloud-config $directory/cloud-config.crt || exit
            update-ca-certificates
            """#
        let text = StageText(lines: entries.compactMap(\.json.stringValue))
        let paths = ["/usr/local/share/ca-certificates", "/etc/pki/trust/anchors"].map { $0 + "/cloud-config.crt" }
        return [StageAction(field.path, script: script, input: text).changing(paths)]
    }

    private mutating func timezone(_ field: FieldReader) -> [StageAction] {
        let script = #"ls "/usr/share/zoneinfo/$1" && ln -sfT "../usr/share/zoneinfo/$1" /etc/localtime"#
        let name = line(field, like: /\w[-+\w\/]*/, "the name of a time zone, such as Europe/Paris")
        return name.map { [StageAction(field.path, script: script, [$0]).changing(["/etc/localtime"])] } ?? []
    }

    private mutating func ntp(_ field: FieldReader) -> [StageAction] {
        checkKeys(of: field, ["enabled", "servers", "pools", "ntp_client"])
        if let client = field.child("ntp_client"), client.json != "auto", client.json != "chrony" {
            warn(client, "has no effect: a host uses chrony if its OS image has it, and otherwise systemd-timesyncd")
        }
        let servers = lines(field.child("servers")) + lines(field.child("pools"))
        guard field.flag("enabled", &errors) ?? true, !servers.isEmpty else { return [] }
        return Self.timesyncd(field.path, [("NTP", servers.joined(separator: " "))])
    }
}
