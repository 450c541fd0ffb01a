import CorbelAPI

/// The expression of a macro: a pipeline of Go templates (https://pkg.go.dev/text/template#hdr-Pipelines) without
/// parentheses, such as `.corbel.var.name | default "shop" | upper`.
struct MacroPipeline {
    /// Why an expression is invalid, or cannot be evaluated.
    struct Failure: Error {
        var message: String
    }

    enum Operand {
        case reference(MacroReference)
        case literal(JSONValue)
    }

    /// A call, whose last argument is the result of the previous command. The first command may be only an operand.
    struct Command {
        var function: MacroFunction?
        var operands: [Operand]
    }

    private static let commandLimit = 16
    /// The maximum length of an expression in bytes.
    private static let lengthLimit = 4096

    var commands: [Command] = []

    var references: [MacroReference] {
        commands.flatMap(\.operands).compactMap { operand in
            guard case .reference(let reference) = operand else { return nil }
            return reference
        }
    }

    init(_ expression: String) throws(Failure) {
        guard expression.utf8.count <= Self.lengthLimit else {
            throw Failure(message: "a macro can have at most \(Self.lengthLimit) bytes; move long texts to a variable")
        }
        if expression.hasPrefix("{{") { throw Failure(message: "the macro is not closed: add }}") }
        let parts = Self.words(of: expression).split(separator: "|", omittingEmptySubsequences: false)
        guard parts.count <= Self.commandLimit else {
            throw Failure(message: "a macro can have at most \(Self.commandLimit) commands")
        }
        for words in parts {
            let function = words.first.flatMap { MacroFunction(rawValue: $0) }
            guard function != nil || (commands.isEmpty && words.count == 1) else {
                let known = MacroFunction.allCases.map(\.rawValue).joined(separator: ", ")
                throw Failure(message: "unknown function \(words.first ?? ""): the functions are \(known)")
            }
            var command = Command(function: function, operands: [])
            for word in words.dropFirst(function == nil ? 0 : 1) { command.operands.append(try Self.operand(word)) }
            let count = command.operands.count + (commands.isEmpty ? 0 : 1)
            if let function, function.argumentCount != count {
                throw Failure(message: "\(function) takes \(function.argumentCount) arguments, but gets \(count)")
            }
            commands.append(command)
        }
    }

    private static func operand(_ word: String) throws(Failure) -> Operand {
        if let reference = MacroReference(word) { return .reference(reference) }
        if word.count >= 2, word.first == "`", word.last == "`" {
            return .literal(.string(String(word.dropFirst().dropLast())))
        }
        guard let value = try? JSONValue(parsing: word) else {
            let advice = MacroReference.corrected(word).map { "write {{ \($0) }}" } ?? MacroReference.known
            throw Failure(message: "unknown macro: \(advice)")
        }
        return .literal(value)
    }

    /// Splits an expression at spaces and around `|`, except within quotes.
    private static func words(of expression: String) -> [String] {
        // Within a YAML string in double quotes, the macro's own quotes are escaped.
        let isEscaped = expression.contains("\"") && expression.prefix { $0 != "\"" }.last == "\\"
        let text = isEscaped ? expression.replacing("\\\"", with: "\"").replacing("\\\\", with: "\\") : expression
        var (words, word, isAfterBackslash): ([String], String, Bool) = ([], "", false)
        var quote: Character?
        for character in text + " " {
            if let open = quote {
                word.append(character)
                if character == open, !isAfterBackslash { quote = nil }
                isAfterBackslash = open == "\"" && character == "\\" && !isAfterBackslash
            } else if character.isWhitespace || character == "|" {
                if !word.isEmpty { words.append(word) }
                if character == "|" { words.append("|") }
                word = ""
            } else {
                word.append(character)
                if character == "\"" || character == "`" { quote = character }
            }
        }
        return word.isEmpty ? words : words + [word]
    }
}
