import CorbelAPI

extension CloudConfigParser {
    /// The keys of a step that have actions, in the order in which yip runs them. Kairos' documentation spells `sysctl`
    /// as `systctl`.
    private static let actionKeys = [
        "dns", "downloads", "ensure_entities", "directories", "files", "commands", "delete_entities", "hostname",
        "sysctl", "systctl", "users", "authorized_keys", "modules", "timesyncd", "systemctl", "environment",
        "systemd_firstboot",
    ]

    /// The conditions that are regular expressions, with the scripts that print what they are matched against.
    private static let patterns = [
        ("node", "uname -n"), ("only_os", #". /etc/os-release; echo "${NAME-}""#),
        ("only_os_version", #". /etc/os-release; echo "${VERSION-}""#),
        ("only_arch", "uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/'"), ("only_service_manager", "echo systemd"),
    ]

    mutating func stages(of document: FieldReader) -> StagePlan {
        var plan = StagePlan()
        guard let stages = document.child("stages") else { return plan }
        let names = StageName.allCases.flatMap(\.keys)
        for (name, field) in stages.fields(&errors) where !names.contains(name) {
            if let known = UnsupportedKey.stage(name) {
                warn(field, "has no effect: \(known.reason)")
            } else {
                let list = StageName.allCases.map(\.rawValue).joined(separator: ", ")
                let detail = "the stages are \(list), each also with .before and .after"
                errors.append(FieldError(.notSupported, field.path, detail))
            }
        }
        for stage in StageName.allCases {
            for field in stage.keys.compactMap(stages.child) {
                guard field.json.arrayValue != nil else {
                    field.wrongType("a list of steps, each of which begins with `-`", &errors)
                    continue
                }
                for item in field.items(&errors) { plan.stages[stage, default: []].append(step(item)) }
            }
        }
        return plan
    }

    private mutating func step(_ item: FieldReader) -> StageStep {
        let others = ["name", "optional", "if", "if_files", "environment_file"] + Self.patterns.map(\.0)
        checkKeys(of: item, Self.actionKeys + others) { UnsupportedKey.step[$0] }
        var step = StageStep(name: item.text("name", &errors), conditions: conditions(item), actions: [])
        step.isOptional = item.flag("optional", &errors) ?? false
        for key in Self.actionKeys {
            if let field = item.child(key) { step.actions += actions(key, field, in: item) }
        }
        if let file = item.child("environment_file"), item.child("environment") == nil {
            warn(file, "has no effect without `environment`")
        }
        if step.name?.hasPrefix("skip-copy-") == true {
            warn(
                item,
                "hosts store this step like any other, although its name starts with skip-copy-; only root can read it")
        }
        if !step.conditions.isEmpty, step.actions.isEmpty {
            warn(item, "the step does nothing; its conditions do not apply to the next step")
        }
        return step
    }

    private mutating func actions(_ key: String, _ field: FieldReader, in step: FieldReader) -> [StageAction] {
        switch key {
        case "dns": dns(field)
        case "downloads": field.items(&errors).compactMap { download($0) }
        case "ensure_entities": field.items(&errors).compactMap { entity($0, isDeleted: false) }
        case "directories": field.items(&errors).compactMap { directory($0) }
        case "files": field.items(&errors).compactMap { file($0, expandsTemplates: true) }
        case "commands": field.items(&errors).compactMap { command($0) }
        case "delete_entities": field.items(&errors).compactMap { entity($0, isDeleted: true) }
        case "hostname": hostname(field)
        case "sysctl", "systctl": sysctl(field)
        case "users": field.fields(&errors).flatMap { user($0.value, named: $0.key) }
        case "authorized_keys": field.fields(&errors).flatMap { keys($0.value, for: $0.key) }
        case "modules": modules(field)
        case "timesyncd": timesyncd(field)
        case "systemctl": systemctl(field)
        case "environment": environment(field, file: step.child("environment_file"))
        case "systemd_firstboot": firstBoot(field)
        default: preconditionFailure("the key \(key) has no actions")
        }
    }

    private mutating func command(_ field: FieldReader) -> StageAction? {
        let text = field.json.arrayValue == nil ? template(field) : shellCommand(field).map { StageText($0) }
        return text.map { StageAction(field.path, command: $0, isSecret: isSecret) }
    }

    /// Returns a shell command from a text, or from a list of a program and its arguments.
    mutating func shellCommand(_ field: FieldReader) -> String? {
        guard field.json.arrayValue != nil else { return field.text(&errors) }
        let words = field.items(&errors).compactMap { $0.json.stringValue ?? line($0) }
        return words.map(\.shellQuoted).joined(separator: " ")
    }

    /// Palette's documentation writes `if: [ -f FILE ]` without quotes, which YAML reads as a list. Running that as a
    /// test could invert it, since YAML takes the `!` of `[ ! -f FILE ]` for a tag.
    private mutating func condition(_ field: FieldReader) -> StageAction? {
        if field.json.arrayValue?.first?.stringValue?.hasPrefix("-") == true {
            warn(field, "the step never runs: YAML reads this as a list; write '[ … ]' with quotes and spaces")
        }
        return command(field)
    }

    private mutating func conditions(_ item: FieldReader) -> [StageStep.Condition] {
        var conditions: [StageStep.Condition] = []
        for (key, script) in Self.patterns {
            guard let field = item.child(key), let pattern = line(field) else { continue }
            if (try? Regex(pattern)) == nil { refuse(field, "must be a regular expression") }
            conditions.append(.prints(StageAction(field.path, script: script), pattern: pattern))
        }
        if let field = item.child("if"), let action = condition(field) { conditions.append(.succeeds(action)) }
        guard let files = item.child("if_files") else { return conditions }
        let scripts = [
            ("any", #"for path; do [ ! -e "$path" ] || exit 0; done; exit 1"#),
            ("all", #"for path; do [ -e "$path" ]; done"#), ("none", #"for path; do [ ! -e "$path" ]; done"#),
        ]
        checkKeys(of: files, scripts.map(\.0))
        for (key, script) in scripts {
            let paths = lines(files.child(key))
            if !paths.isEmpty { conditions.append(.succeeds(StageAction(files.path, script: script, paths))) }
        }
        return conditions
    }
}
