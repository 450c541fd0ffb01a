import CorbelAPI
import Revisions

/// The problems that a check finds, each listed once.
///
/// A text of a megabyte can have tens of thousands, so a check stops once the list is full.
struct ProblemList {
    /// The maximum number of problems, including duplicates.
    private static let limit = 50

    private var problems: [ProfileProblem] = []
    private var count = 0

    init(_ problems: [ProfileProblem] = []) { append(contentsOf: problems) }

    var isEmpty: Bool { problems.isEmpty }
    var isFull: Bool { count >= Self.limit }

    /// The problems for the user, followed by a notice if the list is full.
    var listed: [ProfileProblem] {
        guard isFull, let last = problems.last else { return problems }
        let notice = ProfileProblem(
            last.reason, profile: last.profile, field: last.field, "there may be more problems: correct these first")
        return problems + [notice]
    }

    mutating func append(_ problem: ProfileProblem) {
        guard !isFull else { return }
        count += 1
        let problem = problem.truncated
        if !problems.contains(problem) { problems.append(problem) }
    }

    mutating func append(contentsOf problems: [ProfileProblem]) {
        for problem in problems { append(problem) }
    }
}

extension ProfileProblem {
    /// The problem with long strings truncated. Keys, macros and names can be as long as the text that contains them.
    fileprivate var truncated: ProfileProblem {
        var problem = self
        problem.path = path?.truncated
        problem.message = message.truncated
        problem.field = field.truncated
        if let text = value?.stringValue { problem.value = .string(text.truncated) }
        return problem
    }
}

extension String {
    fileprivate var truncated: String {
        let limit = 2000
        return utf8.count <= limit ? self : String(unicodeScalars.prefix(limit)) + "…"
    }
}
