/// The input of an action. It may contain yip's templates, such as `{{ trunc 4 .MachineID }}`, which a host expands.
public struct StageText: Sendable, Hashable {
    private enum Part: Sendable, Hashable {
        case bytes([UInt8])
        case value(String, [Function])
    }

    private enum Function: Sendable, Hashable {
        case lower, upper
        /// Keeps the first characters, or the last ones if the count is negative.
        case trunc(Int)

        func apply(to text: String) -> String {
            switch self {
            case .lower: text.lowercased()
            case .upper: text.uppercased()
            case .trunc(let count): String(count < 0 ? text.suffix(-count) : text.prefix(count))
            }
        }
    }

    private var parts: [Part]
    /// Whether the text has `{{ … }}` that refers to none of yip's values. Such a template stays as it is.
    private(set) var hasOtherTemplates = false

    init(bytes: [UInt8]) { parts = [.bytes(bytes)] }
    init(_ text: String) { self.init(bytes: Array(text.utf8)) }
    init(lines: [String]) { self.init(lines.map { $0 + "\n" }.joined()) }

    /// Returns `nil` if a template uses one of yip's values in a way that is not supported.
    init?(template: String) {
        let pieces = template.split(separator: "{{", omittingEmptySubsequences: false)
        self.init(String(pieces.first ?? ""))
        for piece in pieces.dropFirst() {
            let end = piece.firstRange(of: "}}")
            guard let end, piece[..<end.lowerBound].contains(/\.(Values|MachineID|ProtectedID|Random|UUID)/) else {
                hasOtherTemplates = hasOtherTemplates || end != nil
                parts.append(.bytes(Array("{{\(piece)".utf8)))
                continue
            }
            guard let value = Self.value(piece[..<end.lowerBound]) else { return nil }
            parts += [value, .bytes(Array(piece[end.upperBound...].utf8))]
        }
    }

    /// The values that the text needs, each with the action that prints it.
    public var values: [(name: String, action: StageAction)] {
        let names = parts.compactMap { part -> String? in
            guard case .value(let name, _) = part else { return nil }
            return name
        }
        return Set(names).sorted().map { ($0, StageAction("{{ \($0) }}", script: Self.scripts[$0] ?? "")) }
    }

    /// Returns the text with the given ``values``.
    public func expanded(with values: [String: String] = [:]) -> [UInt8] {
        parts.flatMap { part -> [UInt8] in
            switch part {
            case .bytes(let bytes): bytes
            case .value(let name, let functions): Array(functions.reduce(values[name] ?? "") { $1.apply(to: $0) }.utf8)
            }
        }
    }

    /// Parses a pipeline, such as `trunc 4 .Random | upper`.
    private static func value(_ expression: Substring) -> Part? {
        var commands = expression.split(separator: "|").map { $0.split { $0.isWhitespace || $0 == "(" || $0 == ")" } }
        guard !commands.isEmpty, let name = commands[0].popLast().map(String.init), scripts[name] != nil else {
            return nil
        }
        var functions: [Function] = []
        for var words in commands {
            while let word = words.popLast() {
                if word == "lower" || word == "upper" {
                    functions.append(word == "lower" ? .lower : .upper)
                } else if let count = Int16(word), words.popLast() == "trunc" {
                    functions.append(.trunc(Int(count)))
                } else {
                    return nil
                }
            }
        }
        return .value(name, functions)
    }

    /// What templates can use, for messages.
    static let supported =
        "templates can use trunc, lower and upper, and the values \(scripts.keys.sorted().joined(separator: ", "))"

    /// The scripts that print yip's values. The random ones follow from the machine's ID, so that a host name does not
    /// change at every boot.
    private static let scripts: [String: String] = {
        let machineID = "grep . /etc/machine-id"
        let derived = { (name: String) in #"id=$(\#(machineID)); echo "\#(name) $id" | sha256sum | cut -c 1-32"# }
        var scripts = [
            ".MachineID": machineID, ".Values.node.machineid": machineID, ".Values.node.hostname": "uname -n",
            ".UUID": derived("UUID") + #" | sed -E 's/(.{8})(.{4}).(.{3}).(.{3})/\1-\2-4\3-8\4-/'"#,
            ".Values.kernel.release": "uname -r", ".Values.kernel.architecture": "uname -m",
            ".Values.os.name": #". /etc/os-release; echo "$PRETTY_NAME""#,
            ".Values.os.vendor": #". /etc/os-release; echo "$ID""#,
            ".Values.os.version": #". /etc/os-release; echo "$VERSION_ID""#,
        ]
        for name in ["Random", "ProtectedID"] {
            scripts[".\(name)"] = derived(name)
            scripts[".Values.\(name)"] = derived(name)
        }
        let firmware = [
            "product.name": "product_name", "product.vendor": "sys_vendor", "product.serial": "product_serial",
            "product.uuid": "product_uuid", "board.serial": "board_serial", "chassis.serial": "chassis_serial",
            "chassis.assettag": "chassis_asset_tag",
        ]
        for (name, file) in firmware { scripts[".Values.\(name)"] = "cat /sys/class/dmi/id/\(file)" }
        return scripts
    }()
}
