import CorbelAPI

extension CloudConfigParser {
    mutating func dns(_ field: FieldReader) -> [StageAction] {
        checkKeys(of: field, ["nameservers", "search", "options", "path"])
        var text = lines(field.child("nameservers")).map { "nameserver \($0)" }
        for key in ["search", "options"] {
            let words = lines(field.child(key))
            if !words.isEmpty { text.append(([key] + words).joined(separator: " ")) }
        }
        return [.file(field.path, at: path(field.child("path")) ?? "/etc/resolv.conf", StageText(lines: text))]
    }

    mutating func hostname(_ field: FieldReader) -> [StageAction] {
        guard let name = template(field) else { return [] }
        let samples = Dictionary(uniqueKeysWithValues: name.values.map { ($0.name, "x") })
        let sample = String(repairing: name.expanded(with: samples))
        guard sample.utf8.count <= 64, sample.wholeMatch(of: /[a-zA-Z0-9]([-a-zA-Z0-9.]*[a-zA-Z0-9])?/) != nil else {
            refuse(field, "must be a host name of at most 64 letters, digits, `-` and `.`")
            return []
        }
        // A value from the firmware, such as a serial number, can contain anything.
        let checked = "grep -xE '[a-zA-Z0-9][-a-zA-Z0-9.]{0,63}' || { echo 'not a valid host name' >&2; exit 1; }"
        let resolved = #"[ ! -f "$1" ] || sed '/^127\.0\.1\.1\s/d' "$1"; echo "127.0.1.1 $(cat /etc/hostname)""#
        return [
            .file(field.path, at: "/etc/hostname", name, filter: checked),
            .file(field.path, at: "/etc/hosts", StageText(""), filter: resolved),
            StageAction(field.path, script: "if is_booted; then cat /etc/hostname > /proc/sys/kernel/hostname; fi"),
        ]
    }

    /// The settings also go into a file: when systemd starts, it would otherwise replace them with the image's. It then
    /// sets those of modules that were not loaded yet, too.
    mutating func sysctl(_ field: FieldReader) -> [StageAction] {
        let script = #"""
            if is_booted; then directory=/run/sysctl.d; else directory=/etc/sysctl.d; fi
            mkdir -p $directory
            while read -r key value; do
                echo "$key = $value" > "$directory/zz-corbel-$(echo "$key" | tr / .).conf"
                case ${key%%.*} in */*) file=/proc/sys/$key ;; *) file=/proc/sys/$(echo "$key" | tr ./ /.) ;; esac
                if has_systemd || { is_booted && [ -e "$file" ]; }; then
                    [ "$(cat "$file")" = "$value" ] || echo "$value" > "$file"
                fi
            done
            """#
        return settings(field).map { key, value in
            let file = "sysctl.d/zz-corbel-\(key.replacing("/", with: ".")).conf"
            let parts = key.split(separator: ".")
            let swapped = parts.map { String($0).replacing("/", with: ".") }.joined(separator: "/")
            let name = parts.first?.contains("/") == true ? key : swapped
            return StageAction(field.path, script: script, input: StageText(lines: ["\(key) \(value)"]))
                .changing(["/run/\(file)", "/proc/sys/\(name)"], inChroot: ["/etc/\(file)"])
        }
    }

    /// Each entry is the name of a module, followed by its parameters.
    mutating func modules(_ field: FieldReader) -> [StageAction] {
        lines(field).map { line in
            let words = line.split(separator: " ").map(String.init)
            return StageAction(field.path, script: #"if is_booted; then modprobe -- "$@"; fi"#, words)
        }
    }

    mutating func timesyncd(_ field: FieldReader) -> [StageAction] {
        let entries = settings(field)
        for (key, _) in entries where key != "NTP" && key != "FallbackNTP" {
            warn(field.child(key) ?? field, "has no effect on a host with chrony, which gets only NTP and FallbackNTP")
        }
        return Self.timesyncd(field.path, entries)
    }

    /// Returns the actions that write the section `[Time]` of timesyncd.conf(5). chrony gets the same servers.
    static func timesyncd(_ field: String, _ settings: [(key: String, value: String)]) -> [StageAction] {
        let text = StageText(lines: ["[Time]"] + settings.map { "\($0.key)=\($0.value)" })
        return [
            .file(field, at: "/etc/systemd/timesyncd.conf.d/50-cloud-config.conf", text),
            StageAction(field, script: "if_active restart systemd-timesyncd"),
        ]
    }

    /// Overrides come first, so that a unit starts with them. Kairos' documentation spells `enable` as `enabled`.
    mutating func systemctl(_ field: FieldReader) -> [StageAction] {
        // During a boot, a unit may have to wait for the stage that starts it.
        let start = #"""
            if has_systemd; then
                case $(systemctl is-system-running) in initializing | starting) flag=--no-block ;; *) flag= ;; esac
                systemctl start $flag -- "$@"
            elif is_booted; then
                systemctl add-wants --runtime -- multi-user.target "$@"
            fi
            """#
        let scripts = [
            ("enable", #"systemctl enable -- "$@""#), ("enabled", #"systemctl enable -- "$@""#),
            ("disable", #"systemctl disable -- "$@""#), ("mask", #"systemctl mask -- "$@""#),
        ]
        checkKeys(of: field, ["overrides", "start"] + scripts.map(\.0))
        var actions = field.items("overrides", &errors).compactMap { unitOverride($0) }
        // An earlier action of the step may have written a unit.
        actions.append(StageAction(field.path, script: "if has_systemd; then systemctl daemon-reload; fi"))
        for (key, script) in scripts {
            actions += lines(field.child(key)).map { unit in
                StageAction("\(field.path).\(key)", script: script, [unit])
                    .changing(["/etc/systemd/system"], by: .links, detail: [key, unit])
            }
        }
        let started = lines(field.child("start"))
        if !started.isEmpty { actions.append(StageAction("\(field.path).start", script: start, started)) }
        return actions
    }

    private mutating func unitOverride(_ item: FieldReader) -> StageAction? {
        checkKeys(of: item, ["service", "name", "content"])
        let name = line(item.child("name"), like: /[-\w.]+/, "the name of a file") ?? "override-yip"
        let content = item.text("content", &errors) ?? ""
        guard let service = line(required("service", of: item), like: /\w[-\w.@:\\]*/, "the name of a unit") else {
            return nil
        }
        let unit = service.contains(".") ? service : service + ".service"
        let file = name.hasSuffix(".conf") ? name : name + ".conf"
        return .file(item.path, at: "/etc/systemd/system/\(unit).d/\(file)", StageText(content))
    }

    /// Sets variables in a file, and keeps its other lines.
    mutating func environment(_ field: FieldReader, file: FieldReader?) -> [StageAction] {
        let (variables, path) = (settings(field), path(file) ?? "/etc/environment")
        guard !variables.isEmpty else { return [] }
        let text = variables.map { key, value in
            let escaped = value.map { #"\"$`"#.contains($0) ? "\\\($0)" : "\($0)" }.joined()
            return "\(key)=\"\(escaped)\""
        }
        let names = variables.map { $0.key }.joined(separator: "|")
        return [.lines(field.path, in: path, matching: "^(export )?(\(names))=", text)]
    }

    /// Without `--force`, systemd-firstboot(1) leaves alone what the image has set.
    mutating func firstBoot(_ field: FieldReader) -> [StageAction] {
        checkKeys(of: field, ["locale", "locale-messages", "keymap", "timezone", "hostname", "root-shell", "force"])
        let options = settings(field).filter { $0.value != "false" }.map {
            $0.value == "true" ? "--\($0.key)" : "--\($0.key)=\($0.value)"
        }
        let files = [
            ("--locale", "/etc/locale.conf"), ("--locale", "/etc/default/locale"), ("--keymap", "/etc/vconsole.conf"),
            ("--timezone", "/etc/localtime"), ("--hostname", "/etc/hostname"),
        ]
        let paths = files.filter { file in options.contains { $0.hasPrefix(file.0) } }.map(\.1)
        return [StageAction(field.path, script: #"systemd-firstboot "$@""#, options).changing(paths, by: .edit)]
    }
}
